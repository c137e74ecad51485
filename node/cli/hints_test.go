package cli

import (
	"go/ast"
	"go/parser"
	"go/token"
	"net/http"
	"net/http/httptest"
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
	for _, c := range []struct{ flags, format, want string }{
		{"", "run: dormouse campaigns start %s", "run: dormouse campaigns start X"},
		{"--tenant=acme", "see dormouse bulk show %s, or dormouse overview first", "see dormouse bulk show X --tenant acme, or dormouse overview --tenant acme first"},
		{all, "run dormouse types add %s --version %[1]s.", "run dormouse types add X --version X" + login + " --tenant acme."},
		{all, "%s: run dormouse clock confirm DATE", "X: run dormouse clock confirm DATE" + login},
		{all, "dormouse diff: %s, dormouse salvage, dormouse rules --help, dormouse knows", "dormouse diff: X, dormouse salvage, dormouse rules --help, dormouse knows"},
	} {
		inv := &invocation{flags: pflag.NewFlagSet("", pflag.ContinueOnError)}
		inv.withTenantFlags(nil)(inv.flags)
		if err := inv.flags.Parse(strings.Fields(c.flags)); err != nil {
			t.Fatal(err)
		}
		const usersText = "dormouse devices list"
		if got, want := inv.sprintf(c.format, usersText), strings.ReplaceAll(c.want, "X", usersText); got != want {
			t.Errorf("with %q:\n%s\nwant\n%s", c.flags, got, want)
		}
	}
}

// notHints matches the mentions of a command that need no flags: descriptions of what a command does, and commands
// that work on a data directory.
var notHints = regexp.MustCompile(`(run of|output of) dormouse|so dormouse doctor will|dormouse doctor --data|dormouse \w+ --help`)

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
			if strings.Contains(text, "dormouse %") || hasHint(text) && !isFormatOrHelp(literal, parents) {
				t.Errorf("%s: spell out the command in the format string of say, sprintf, errorf or the method wrong", positions.Position(n.Pos()))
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

// isFormatOrHelp reports whether a literal is part of a format string whose hints are completed, or of a help text.
func isFormatOrHelp(child ast.Node, parents []ast.Node) bool {
	for _, parent := range slices.Backward(parents) {
		switch p := parent.(type) {
		case *ast.BinaryExpr:
			child = p
			continue
		case *ast.KeyValueExpr:
			key, is := p.Key.(*ast.Ident)
			return is && (key.Name == "Long" || key.Name == "Short")
		case *ast.ValueSpec:
			return strings.HasSuffix(p.Names[0].Name, "Help")
		case *ast.CallExpr:
			method, is := p.Fun.(*ast.SelectorExpr)
			return is && (strings.HasSuffix(method.Sel.Name, "Var") ||
				p.Args[0] == child && slices.Contains([]string{"say", "sprintf", "errorf", "wrong"}, method.Sel.Name))
		}
		break
	}
	return false
}

func TestHintOfTheNodeGetsARemark(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"error":"a/b","message":"Use dormouse credentials rotate."}`, http.StatusConflict)
	}))
	defer node.Close()
	env := map[string]string{APIVariable: node.URL, TokenVariable: "token"}
	for flag, want := range map[string]string{
		"--json":        "Use dormouse credentials rotate.\n",
		"--tenant=acme": "Use dormouse credentials rotate. Add --tenant acme when you run dormouse credentials rotate.\n",
	} {
		var told strings.Builder
		Run("retention", []string{"defaults", flag}, System{Err: &told, Getenv: func(name string) string { return env[name] }})
		if !strings.HasSuffix(told.String(), want) {
			t.Errorf("with %s: %s", flag, &told)
		}
	}
}
