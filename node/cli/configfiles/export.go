package configfiles

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"dormouse/internal/util/yamlfile"
)

// Export writes the tenant's configuration to the folder, and returns the number of items. It replaces and removes
// the files of an earlier export. Unless overwrite is true, it changes nothing if the folder has other items.
func Export(ctx context.Context, o Options, overwrite bool) (items int, err error) {
	s := newSession(ctx, o)
	files := map[string][]byte{}
	variables := []string{}
	for _, k := range kinds() {
		if err := s.load(k); err != nil {
			return 0, err
		}
		names := sortedKeys(s.stored[k.name])
		for i, base := range k.fileNames(names) {
			it := s.stored[k.name][names[i]]
			if it.get("paused") == true {
				delete(it.body, "paused")
				s.notef("The %s is paused here, but its file has no status. To create it paused elsewhere, add \"paused: true\" to %s.",
					it, s.pathOf(base+".yaml"))
			}
			text, attached := it.render(base)
			files[base+".yaml"] = append(exportMark(base+".yaml"), text...)
			if attached != nil {
				files[base+k.attachment.extension] = attached
			}
			if k.hide != nil {
				variables = append(variables, variablesIn(string(text))...)
			}
			for _, id := range it.refs.unnamed {
				s.notef("The %s refers to the ID %s, for which there is no name. Correct %s before you apply it to another server.",
					it, id.text, s.pathOf(base+".yaml"))
			}
		}
		items += len(names)
	}
	if err := s.writeFolder(files, overwrite); err != nil {
		return 0, err
	}
	if len(variables) > 0 {
		s.notef("The files refer to secrets by these environment variables: %s.", strings.Join(variables, ", "))
	}
	return items, nil
}

// exportMark returns the first line of an exported file. It has the file's name, so that a copy does not count as
// exported.
func exportMark(file string) []byte { return []byte("# Written by dormouse export as " + file + "\n") }

// nestedOrder lists the keys that come first in objects below the top level of a file.
var nestedOrder = strings.Fields("path severity type url decoder measurement")

// render returns the content of an item's files, whose path without an extension is base. The item may be nil.
func (it *item) render(base string) (text, attached []byte) {
	if it == nil {
		return nil, nil
	}
	k, body := it.kind, toObject(it.body)
	if content := textOf(body[k.attachment.field]); content != "" {
		attached = []byte(content)
		body[k.attachment.field] = path.Base(base) + k.attachment.extension
	}
	if k.hide != nil {
		k.hide(body)
	}
	return yamlfile.Format(body, append(strings.Fields(k.fields), nestedOrder...)), attached
}

var (
	unsafeInFileName = regexp.MustCompile(`[^\pL\pN_.]+`)
	windowsDevice    = regexp.MustCompile(`(?i)^(con|prn|aux|nul|com\d|lpt\d)(\.|$)`)
)

// fileNames returns a path without an extension for each name. The paths are valid and distinct on Linux, macOS and
// Windows.
func (k *kind) fileNames(names []string) []string {
	if k.single {
		return slices.Repeat([]string{k.name}, len(names))
	}
	bases := make([]string, len(names))
	uses := map[string]int{}
	fold := func(base string) string {
		return norm.NFD.String(cases.Fold().String(strings.ToUpper(norm.NFD.String(base))))
	}
	for i, name := range names {
		base := strings.Trim(fmt.Sprintf("%.55s", unsafeInFileName.ReplaceAllString(name, "-")), "-.")
		if base == "" || windowsDevice.MatchString(base) {
			base = "_" + base
		}
		bases[i] = k.name + "/" + base
		uses[fold(bases[i])]++
	}
	for i, name := range names {
		if uses[fold(bases[i])] > 1 {
			bases[i] += "+" + shortHash(name)
		}
	}
	return bases
}

func shortHash(name string) string { return fmt.Sprintf("%.6x", sha256.Sum256([]byte(name))) }

// writeFolder makes the given files the only items of the folder. Each file is replaced atomically.
func (s *session) writeFolder(files map[string][]byte, overwrite bool) error {
	if err := os.MkdirAll(s.Dir, 0o777); err != nil {
		return err
	}
	root, err := os.OpenRoot(s.Dir)
	if err != nil {
		return err
	}
	defer root.Close()
	obsolete, err := s.findObsolete(root.FS(), files)
	if err != nil {
		return err
	}
	if len(s.problems) > 0 && !overwrite {
		return s.problems
	}
	for _, file := range obsolete { // first, because a new name may differ from an old one only in case
		if err := root.Remove(file); err != nil {
			return err
		}
		s.notef("%s was removed.", s.pathOf(file))
	}
	for _, file := range sortedKeys(files) {
		if hasContent(root.FS(), file, files[file]) {
			continue
		}
		temporary := path.Join(path.Dir(file), ".export")
		err = root.MkdirAll(path.Dir(file), 0o777)
		if err == nil {
			err = root.WriteFile(temporary, files[file], 0o666)
		}
		if err == nil {
			err = root.Rename(temporary, file)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func hasContent(root fs.FS, file string, content []byte) bool {
	old, err := fs.ReadFile(root, file)
	return err == nil && bytes.Equal(old, content)
}

// findObsolete returns the files of items that are not among the new files. It records a problem for each file that
// would be lost and that no export has written.
func (s *session) findObsolete(root fs.FS, files map[string][]byte) (obsolete []string, err error) {
	present, err := listFiles(root, ".")
	exported := map[string]bool{} // has a key for each file of an item
	for _, file := range present {
		if k := kindOf(file); k != nil && isItemFile(file) {
			it, _ := parseItem(root, k, file) // a damaged file is replaced like any other
			exported[file] = bytes.Contains(it.text, bytes.TrimSpace(exportMark(file)))
			if it.attached == strings.TrimSuffix(file, path.Ext(file))+k.attachment.extension {
				exported[it.attached] = exported[file]
			}
		}
	}
	for _, file := range present {
		wasExported, isOfItem := exported[file]
		if isOfItem && files[file] == nil {
			obsolete = append(obsolete, file)
		}
		if (isOfItem || files[file] != nil) && !wasExported && !hasContent(root, file, files[file]) {
			s.reportAt(file, 1, "the file is not from an earlier export; to replace or remove it, add --overwrite")
		}
	}
	return obsolete, err
}
