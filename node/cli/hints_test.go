package cli

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"dormouse/internal/util/cmdtree"
)

func TestHintsCarryTheGivenFlags(t *testing.T) {
	const all = "--tenant=acme --api=http://u:secret@[::1]:80 --user=a/50%"
	const login = " --api 'http://[::1]:80' --user a/50%"
	for _, c := range []struct{ flags, command, want string }{
		{"", "campaigns start", "dormouse campaigns start 7 --json"},
		{"--tenant=acme", "bulk show", "dormouse bulk show 7 --json --tenant acme"},
		{all, "types add", "dormouse types add 7 --json" + login + " --tenant acme"},
		{all, "clock confirm", "dormouse clock confirm 7 --json" + login},
		{all, "salvage", "dormouse salvage 7 --json"},
	} {
		inv := &invocation{flags: pflag.NewFlagSet("", pflag.ContinueOnError)}
		inv.withTenantFlags(nil)(inv.flags)
		if err := inv.flags.Parse(strings.Fields(c.flags)); err != nil {
			t.Fatal(err)
		}
		if got := inv.hint(c.command, 7, "--json"); got != c.want {
			t.Errorf("with %q:\n%s\nwant\n%s", c.flags, got, c.want)
		}
	}
}

// notHints matches the mentions of a command that need no flags: descriptions of what a command does, commands that work
// on a data directory, and the prefix of a message.
var notHints = regexp.MustCompile(`(run of|output of) dormouse|so dormouse doctor will|dormouse doctor --data|dormouse \w+ --help|^dormouse [a-z-]+: `)

// hintStart matches the program's name and the two words that may name a command and its verb.
var hintStart = regexp.MustCompile(`\bdormouse ([a-z][a-z-]*(?: [a-z][a-z-]*)?)`)

func TestNoHintBypassesTheFlags(t *testing.T) {
	files, _ := filepath.Glob("*.go")
	withoutLogin := []string{"restore.go", "salvage.go"} // these commands have none of the flags
	positions := token.NewFileSet()
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") || slices.Contains(withoutLogin, name) {
			continue
		}
		file, err := parser.ParseFile(positions, name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.PreorderStack(file, nil, func(n ast.Node, parents []ast.Node) bool {
			literal, is := n.(*ast.BasicLit)
			if !is || literal.Kind != token.STRING {
				return true
			}
			text, _ := strconv.Unquote(literal.Value)
			text = notHints.ReplaceAllString(text, "")
			isHint := strings.Contains(text, "dormouse %") || strings.HasSuffix(text, " dormouse ") || hasHint(text)
			if isHint && !isHelp(parents) {
				t.Errorf("%s: build the suggested command with the method hint", positions.Position(n.Pos()))
			}
			return true
		})
	}
}

func hasHint(text string) bool {
	return slices.ContainsFunc(hintStart.FindAllStringSubmatch(text, -1), func(match []string) bool {
		_, flags := cmdtree.Find(strings.Fields(match[1]))
		return flags.Lookup("api") != nil
	})
}

// isHelp reports whether a literal with these parents is part of a help text.
func isHelp(parents []ast.Node) bool {
	for _, parent := range slices.Backward(parents) {
		switch p := parent.(type) {
		case *ast.BinaryExpr:
			continue
		case *ast.KeyValueExpr:
			key, is := p.Key.(*ast.Ident)
			return is && (key.Name == "Long" || key.Name == "Short")
		case *ast.ValueSpec:
			return strings.HasSuffix(p.Names[0].Name, "Help")
		case *ast.CallExpr:
			method, is := p.Fun.(*ast.SelectorExpr)
			return is && strings.HasSuffix(method.Sel.Name, "Var")
		}
		break
	}
	return false
}
