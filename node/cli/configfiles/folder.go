package configfiles

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"dormouse/internal/util/usertext"
	"dormouse/internal/util/yamlfile"
)

// listFiles returns the paths of all files below a folder, except for hidden ones. It follows symbolic links.
func listFiles(root fs.FS, dir string) (files []string, err error) {
	entries, err := fs.ReadDir(root, dir)
	if err != nil {
		return files, err
	}
	for i := range entries {
		if strings.HasPrefix(entries[i].Name(), ".") {
			continue
		}
		found := []string{path.Join(dir, entries[i].Name())}
		var info fs.FileInfo
		info, err = fs.Stat(root, found[0])
		if err == nil && info.IsDir() {
			found, err = listFiles(root, found[0])
		} else if err != nil && entries[i].Type()&fs.ModeSymlink != 0 {
			err = fmt.Errorf("the symbolic link %s must have a relative path to something within the folder", found[0])
		}
		files = append(files, found...)
		if err != nil {
			return files, err
		}
	}
	return files, nil
}

func hasExtension(file string, extensions ...string) bool {
	return slices.Contains(extensions, strings.ToLower(path.Ext(file)))
}

func isItemFile(file string) bool { return hasExtension(file, ".yaml", ".yml", ".json") }

// kindOf returns the kind to which a file belongs by its place, or nil.
func kindOf(file string) *kind {
	name, _, inFolder := strings.Cut(file, "/")
	if !inFolder {
		name, _, _ = strings.Cut(name, ".")
	}
	for _, k := range kinds() {
		if k.name == name && k.single != inFolder {
			return k
		}
	}
	return nil
}

// readFolder reads the items of all files, and records their problems. A file that looks like an item but is not
// read counts as a problem, because pruning would remove that item.
func (s *session) readFolder(root fs.FS) (map[*kind][]*item, error) {
	files, err := listFiles(root, ".")
	items := map[*kind][]*item{}
	first := map[string]*item{}
	isAttached := map[string]bool{}
	for _, file := range files {
		switch k := kindOf(file); {
		case k == nil && isItemFile(file):
			s.reportAt(file, 1, explainPlace(file))
		case k == nil, hasExtension(file, ".js", ".xml", ".md", ".bak", ".orig"), strings.HasSuffix(file, "~"):
		case !isItemFile(file):
			s.reportAt(file, 1, "the name of an item's file must end in .yaml, .yml or .json")
		default:
			it := s.readItem(root, k, file)
			if it == nil {
				continue
			}
			if other := first[it.String()]; other != nil {
				s.report(it, fieldError{strings.Fields(k.fields)[0], fmt.Errorf("%s also defines the %s", s.pathOf(other.file), it)})
				continue
			}
			first[it.String()] = it
			items[k] = append(items[k], it)
			isAttached[it.attached] = true
		}
	}
	for _, file := range files {
		if len(s.problems) == 0 && kindOf(file) != nil && hasExtension(file, ".js", ".xml") && !isAttached[file] {
			s.notef("%s is ignored, because no YAML file names it.", s.pathOf(file))
		}
	}
	return items, err
}

func explainPlace(file string) string {
	var places []string
	for _, k := range kinds() {
		places = append(places, k.name)
		if k.single {
			places[len(places)-1] += ".yaml"
		}
	}
	top, _, _ := strings.Cut(file, "/")
	return fmt.Sprintf("%q is not a part of a configuration folder, which has %s%s", top, strings.Join(places, ", "),
		usertext.Suggest(top, places))
}

// readItem reads an item's file and its attachment. It returns nil after recording a problem.
func (s *session) readItem(root fs.FS, k *kind, file string) *item {
	it, err := parseItem(root, k, file)
	if err != nil {
		s.reportSyntax(file, err)
		return nil
	}
	delete(it.body, "status") // as printed by `dormouse rules show`
	err = checkKeys(it.body, "", strings.Fields(k.fields))
	if err == nil {
		maps.DeleteFunc(it.body, func(_ string, value any) bool { return value == nil })
		err = it.identify()
	}
	if err != nil {
		s.report(it, err)
		return nil
	}
	if it.attached == "" {
		return it
	}
	field := k.attachment.field
	data, err := readFile(root, it.attached)
	if err != nil {
		s.report(it, invalid(field, "must name a file within the folder, but %.60q cannot be read: %v", it.body[field], errors.Unwrap(err)))
		return nil
	}
	if it.body[field], it.remarks, err = k.attachment.read(data); err != nil {
		s.reportSyntax(it.attached, err)
		return nil
	}
	return it
}

// maxFileSize exceeds the limit of every kind of file.
const maxFileSize = 32 << 20

// readFile rejects a file that is far too large before reading it.
func readFile(root fs.FS, file string) ([]byte, error) {
	info, err := fs.Stat(root, file)
	if err == nil && info.Size() > maxFileSize {
		return nil, fmt.Errorf("%s: %w", file, errors.New("the file is too large"))
	}
	return fs.ReadFile(root, file)
}

// parseItem parses a file without validating it. It returns an item even together with an error.
func parseItem(root fs.FS, k *kind, file string) (it *item, err error) {
	it = &item{kind: k, file: file, variables: map[string]string{}}
	it.text, err = readFile(root, file)
	if err == nil {
		it.body, err = yamlfile.ReadObject(it.text, strings.Fields(k.texts)...)
	}
	if a := k.attachment; a.field != "" {
		if name := textOf(it.body[a.field]); name != "" && name != a.keyword {
			it.attached = path.Join(path.Dir(file), name)
		}
	}
	return it, err
}
