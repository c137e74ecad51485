package cli

import (
	"fmt"
	"maps"
	"os"
	"reflect"
	"strings"

	"dormouse/codec/model"
	"dormouse/node/internal/front/ddffiles"
)

// maxTypeFiles bounds the files of one folder or ZIP file. A tenant has no more definitions.
const maxTypeFiles = 2000

// addition is an object or a file that `types add` stores or refuses by itself.
type addition struct {
	name string
	run  func() error
}

func (t *typesCommand) add() error {
	var refused []string
	count := 0
	for _, argument := range t.arguments {
		additions, err := t.additionsOf(argument)
		if err != nil {
			additions = []addition{{argument, func() error { return err }}}
		}
		count += len(additions)
		for _, a := range additions {
			if err := a.run(); err != nil {
				if len(t.arguments) == 1 && a.name == argument {
					return err
				}
				refused = append(refused, shown(a.name))
				_ = t.say("%s: %v", shown(a.name), err)
			}
		}
	}
	if len(refused) == 0 {
		return nil
	}
	verb := "Not stored"
	if t.dryRun {
		verb = "Would not be stored"
	}
	_ = t.say("%s, %d of %d: %s.", verb, len(refused), count, strings.Join(refused, ", "))
	return ending(Failed)
}

// additionsOf returns what an argument stands for.
func (t *typesCommand) additionsOf(argument string) (list []addition, err error) {
	if isObjectID(argument) {
		return []addition{{argument, func() error { return t.recordObject(argument) }}}, nil
	}
	if t.version != "" {
		return nil, wrong("--version is for an object of the registry: a file states its own versions")
	}
	found := ddffiles.Collection{MaxFiles: maxTypeFiles}
	if info, statErr := os.Stat(argument); statErr == nil && info.IsDir() && argument != "-" {
		err = found.AddFolder(argument)
	} else if text, readErr := t.read(argument); readErr != nil {
		err = readErr
	} else {
		err = found.Add(argument, text)
	}
	taken := definitions{}
	for _, f := range found.Files {
		list = append(list, addition{f.Name, func() error {
			return taken.add(f, func() error { return t.addFile(f.Name, f.Text) })
		}})
	}
	return list, err
}

// definitions are those that were taken from one folder or ZIP file, by object and version.
type definitions map[string]definition

type definition struct {
	file   string
	object *model.Object
}

// add stores a file, unless it would overwrite what another has defined: their order means nothing.
func (taken definitions) add(f ddffiles.File, store func() error) error {
	read, err := model.ReadDDF(f.Text)
	if err != nil {
		return store() // the server names the faults
	}
	own := definitions{}
	for _, o := range read.Objects {
		name := fmt.Sprintf("version %s of object %d", o.Version, o.ID)
		if other, twice := taken[name]; twice && !reflect.DeepEqual(other.object, o) {
			return fmt.Errorf("%s defines %s in another way. Add this file by itself if it is the right one", shown(other.file), name)
		}
		own[name] = definition{f.Name, o}
	}
	if err = store(); err == nil {
		maps.Copy(taken, own)
	}
	return err
}
