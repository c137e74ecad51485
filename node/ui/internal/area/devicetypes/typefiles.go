package devicetypes

import (
	"io"
	"mime/multipart"
	"slices"

	"dormouse/codec/model"
	"dormouse/node/internal/front/ddffiles"
	"dormouse/node/ui/internal/kit/web"
	"dormouse/node/ui/words"
)

const (
	// maxUploadFiles limits the files of one upload, with those in ZIP files. The form that confirms it
	// has two fields for each, and mime/multipart reads 1000.
	maxUploadFiles = 400
	// maxTypeUpload limits the bytes of both forms.
	maxTypeUpload = 2 * model.MaxDDFBytes
	// confirmFieldBytes is more than a browser puts around the two fields of a file.
	confirmFieldBytes = 512
)

// previewTypeFiles moves the uploaded files into form fields, from which showTypes builds the
// preview.
func previewTypeFiles(v *web.Visit) (string, error) {
	var chosen []*multipart.FileHeader
	if form := v.MultipartForm; form != nil {
		unwanted := func(f *multipart.FileHeader) bool { return !ddffiles.IsWanted(f.Filename) }
		chosen = slices.Concat(form.File["file"], slices.DeleteFunc(slices.Clone(form.File["folder"]), unwanted))
	}
	if len(chosen) == 0 {
		return "", web.InvalidInput("Choose an XML object definition, or a folder or ZIP file that contains such definitions.")
	}
	found := ddffiles.Collection{MaxFiles: maxUploadFiles}
	for _, head := range chosen {
		f, err := head.Open()
		if err != nil {
			return "", err
		}
		text, err := io.ReadAll(f)
		if f.Close(); err != nil {
			return "", err
		}
		if err := found.Add(head.Filename, text); err != nil {
			return "", web.InvalidInput("The upload stopped at %s, because %v.", head.Filename, err)
		}
	}
	var packed, names []string
	size := 0
	for _, f := range found.Files {
		packed, names = append(packed, packFile(f.Text)), append(names, f.Name)
		if size += len(packed[len(packed)-1]) + len(f.Name) + confirmFieldBytes; size > maxTypeUpload {
			return "", web.InvalidInput("These files exceed this page's limit of %s. Upload them in smaller batches.", words.Bytes(maxTypeUpload))
		}
	}
	v.PostForm["packed"], v.PostForm["name"] = packed, names
	return "", web.ErrShowFormAgain
}
