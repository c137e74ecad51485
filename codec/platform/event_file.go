package platform

// EventFile holds the metadata of a file that is attached to an event.
type EventFile struct {
	Event      string // the event's ID
	Name, Type string
	Length     int64 // bytes
}

// Fragment returns the JSON value of the IsBinary fragment, which describes the attached file in its
// event.
func (f *EventFile) Fragment() []byte {
	o := newObject(nil)
	o.text("name", f.Name)
	o.integer("length", f.Length)
	o.text("type", f.Type)
	return o.close()
}

// AppendEventFile appends the JSON response to an event's file upload to dst. base is the URL prefix
// for the "self" link.
func AppendEventFile(dst []byte, f *EventFile, base string) []byte {
	return append(dst, Encode(EventFileJSON{base + EventFileAddress(f.Event), f.Event, f.Name, f.Type, f.Length})...)
}

// EventFileAddress returns the API path of the file attached to the event with the given ID.
func EventFileAddress(event string) string { return EventsPath + "/" + segment(event) + "/binaries" }

// Object returns a managed object that has the file's name, content type and length.
func (f *EventFile) Object() ManagedObject {
	return ManagedObject{Name: f.Name, Fragments: BinaryInfo{f.Type, f.Length}.Fragments()}
}
