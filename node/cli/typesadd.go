package cli

import (
	"fmt"
	"maps"
	"os"
	"reflect"
	"strings"

	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/node/service/devicetypes"
)

// maxTypeFiles is the maximum number of definition files read from one folder or ZIP file. A tenant
// cannot have more definitions than that.
const maxTypeFiles = 2000

// addition is one unit of work for `dormouse types add`: an LwM2M object from the built-in registry, or a
// definition file. Each addition succeeds or fails independently of the others.
type addition struct {
	name string
	run  func() error
}

// add implements `dormouse types add`, which stores the LwM2M objects and definition files that the arguments
// name. If one of them is rejected, add still processes the rest, and the command ends with the exit code
// [Failed].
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
				flags := map[string]string{"replace=true": "--replace"}
				_ = t.say("%s: %s", shown(a.name), platform.MessageOf(err).Reword(func(field string) string { return flags[field] }))
			}
		}
	}
	if len(refused) == 0 {
		return nil
	}
	verb := "The following files or objects were not stored"
	if t.dryRun {
		verb = "The following files or objects would not be stored"
	}
	_ = t.say("%s, %d of %d: %s.", verb, len(refused), count, strings.Join(refused, ", "))
	return ending(Failed)
}

// additionsOf returns the items to add for one argument of `dormouse types add`. The argument may name an
// LwM2M object of the built-in registry, a single definition file, or a folder or ZIP file of definition
// files.
func (t *typesCommand) additionsOf(argument string) (list []addition, err error) {
	if isObjectID(argument) {
		return []addition{{argument, func() error { return t.addRegistryObject(argument) }}}, nil
	}
	if t.version != "" {
		return nil, wrong("--version can be used only with an object of the built-in registry, because a definition file specifies its " +
			"own versions")
	}
	found := devicetypes.DDFCollection{MaxFiles: maxTypeFiles}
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

// definitions records the object definitions that have been stored from one folder or ZIP file, by
// object ID and version.
type definitions map[string]definition

type definition struct {
	file   string
	object *model.Object
}

// add calls store for the definition file f, and records the file's objects. It returns an error
// instead if an earlier file defines the same object version differently, because the order of the
// files must not decide which definition wins.
func (taken definitions) add(f devicetypes.DDFFile, store func() error) error {
	read, err := model.ReadDDF(f.Text)
	if err != nil {
		return store() // the server reports the errors in the file
	}
	own := definitions{}
	for _, o := range read.Objects {
		name := fmt.Sprintf("version %s of object %d", o.Version, o.ID)
		if other, twice := taken[name]; twice && !reflect.DeepEqual(other.object, o) {
			return fmt.Errorf("%s contains a different definition of %s. If this file has the correct definition, add it with a "+
				"separate command", shown(other.file), name)
		}
		own[name] = definition{f.Name, o}
	}
	err = store()
	if err == nil {
		maps.Copy(taken, own)
	}
	return err
}
