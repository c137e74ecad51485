package admin

import (
	"mime"
	"net/http"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// eventFileRoutes returns the API routes that manage an event's attachment. An event has at most one
// attachment.
func (s *site) eventFileRoutes() []route {
	if s.Telemetry == nil {
		return nil
	}
	file := tree{"*/*": tree{}, "multipart/form-data": uploadForm}
	return inArea("event", []route{
		{id: "getEventFile", method: "GET", path: platform.EventsPath + "/{id}/binaries", serve: need(access.DataRead, s.getEventFile), scope: filtered,
			summary: "Download the file attached to an event, or a byte range of the file", text: "*/*", anyAccept: true, limit: fileTransfer},
		{id: "createEventFile", method: "POST", path: platform.EventsPath + "/{id}/binaries", serve: need(access.DataWrite, s.storeEventFile(false)), scope: denied,
			summary: "Attach a file to an event", form: file, status: http.StatusCreated, answer: shared("EventFile"), audit: "eventFile.created",
			limit: fileTransfer},
		{id: "replaceEventFile", method: "PUT", path: platform.EventsPath + "/{id}/binaries", serve: need(access.DataWrite, s.storeEventFile(true)), scope: denied,
			summary: "Replace the file attached to an event", form: file, status: http.StatusCreated, answer: shared("EventFile"),
			audit: "eventFile.changed", before: s.getReportedEvent, limit: fileTransfer},
		{id: "deleteEventFile", method: "DELETE", path: platform.EventsPath + "/{id}/binaries", serve: need(access.DataWrite, s.deleteEventFile), scope: denied,
			summary: "Delete the file attached to an event", audit: "eventFile.removed", before: s.getReportedEvent, limit: fileTransfer},
	})
}

func (s *site) getEventFile(_ http.ResponseWriter, r *http.Request) (answer, error) {
	b, err := s.telemetry(r).EventFile(r.Context(), r.PathValue("id"))
	return answer{file: &b}, err
}

// storeEventFile returns a handler that stores the attachment of an event. The handler overwrites an
// existing attachment only if replace is true.
func (s *site) storeEventFile(replace bool) handler {
	return func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		u, err := s.telemetry(r).NewEventFile(r.Context(), r.PathValue("id"), replace)
		if err != nil {
			return answer{}, err
		}
		defer u.Drop()
		name, media, err := readEventFile(r, u)
		if err != nil {
			return answer{}, err
		}
		f, err := u.Finish(r.Context(), name, media)
		if err != nil {
			return answer{}, err
		}
		base := baseOf(r)
		return answer{status: http.StatusCreated, media: mediaEventFile, body: platform.AppendEventFile(nil, &f, base), location: base + platform.EventFileAddress(f.Event)}, nil
	}
}

// readEventFile copies the uploaded file from the request to u, and returns the file's name and media
// type. The file is either the whole body, or a part of a multipart form as in createBinary.
func readEventFile(r *http.Request, u api.EventFile) (name, media string, err error) {
	media = r.Header.Get("Content-Type")
	if kind, _, _ := mime.ParseMediaType(media); kind != "multipart/form-data" {
		if _, err := copyFile(u, r.Body); err != nil {
			return "", "", brokeOff(err)
		}
		return "", platform.BinaryInfoOf(media, 0).ContentType, nil
	}
	parts, err := r.MultipartReader()
	if err != nil {
		return "", "", brokeOff(err)
	}
	c, err := readForm(parts, u)
	if err != nil {
		return "", "", err
	}
	if c.Name != nil {
		name = *c.Name
	}
	return name, platform.BinaryInfoOf(*c.Type, 0).ContentType, nil // readForm sets the type
}

func (s *site) deleteEventFile(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return answer{}, s.telemetry(r).DeleteEventFile(r.Context(), r.PathValue("id"))
}
