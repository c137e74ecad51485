package devicetypes

import (
	"io"
	"mime/multipart"
	"slices"

	"dormouse/codec/model"
	"dormouse/internal/util/human"
	"dormouse/node/service/devicetypes"
	"dormouse/node/ui/web"
)

const (
	// maxUploadFiles limits the number of files in one upload, including those inside ZIP files. The
	// confirmation form has two fields for each file, and mime/multipart reads at most 1000 fields.
	maxUploadFiles = 400
	// maxTypeUpload limits the size of the upload form and of the confirmation form, in bytes.
	maxTypeUpload = 2 * model.MaxDDFBytes
	// confirmFieldBytes is an upper estimate of the multipart overhead of a file's two fields in the
	// confirmation form.
	confirmFieldBytes = 512
)

// previewTypeFiles moves the uploaded files into form fields, from which showTypes builds the
// preview.
func previewTypeFiles(v *web.Visit) (string, error) {
	var chosen []*multipart.FileHeader
	if form := v.MultipartForm; form != nil {
		unwanted := func(f *multipart.FileHeader) bool { return !devicetypes.IsWantedDDF(f.Filename) }
		chosen = slices.Concat(form.File["file"], slices.DeleteFunc(slices.Clone(form.File["folder"]), unwanted))
	}
	if len(chosen) == 0 {
		return "", web.InvalidInput(
			"Choose an XML object definition, or a folder or ZIP file that contains such definitions.")
	}
	found := devicetypes.DDFCollection{MaxFiles: maxUploadFiles}
	for _, head := range chosen {
		f, err := head.Open()
		if err != nil {
			return "", err
		}
		text, err := io.ReadAll(f)
		f.Close()
		if err != nil {
			return "", err
		}
		if err := found.Add(head.Filename, text); err != nil {
			return "", web.InvalidInput("The upload stopped at %s, because %v.", head.Filename, err)
		}
	}
	var packed, names []string
	size := 0
	for _, f := range found.Files {
		packed = append(packed, packFile(f.Text))
		names = append(names, f.Name)
		size += len(packed[len(packed)-1]) + len(f.Name) + confirmFieldBytes
		if size > maxTypeUpload {
			return "", web.InvalidInput(
				"These files exceed this page's limit of %s. Upload them in smaller batches.",
				human.Bytes(maxTypeUpload))
		}
	}
	v.PostForm["packed"] = packed
	v.PostForm["name"] = names
	return "", web.ErrShowFormAgain
}
