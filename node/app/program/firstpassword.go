package program

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
)

// firstPasswordFile is the file in the data directory that receives a generated password.
const firstPasswordFile = "admin-password"

// firstPassword hands the generated password of the administrator to the operator.
type firstPassword struct {
	out        io.Writer
	isTerminal bool // whether out is a terminal; anything else is a log, which other people read and keep
	data       string
	logger     *slog.Logger
}

func (p firstPassword) announce(user, password string) {
	path, err := filepath.Abs(filepath.Join(p.data, firstPasswordFile))
	_ = os.Remove(path) // it holds an earlier password, if it exists
	if p.isTerminal {
		fmt.Fprintf(p.out, `
  The administrator has a new password. Save it now, because it is not shown again:
      user      %[1]s
      password  %[2]s
  export DORMOUSE_PASSWORD=%[2]s   # for dormouse commands
  curl -u %[1]s:%[2]s ...
`, user, password)
		return
	}
	if err == nil {
		err = writePrivateFile(path, password+"\n")
	}
	if err != nil {
		p.logger.Error("cannot save the administrator's new password; start the node once with --reset-admin to get another one", "error", err)
		return
	}
	fmt.Fprintf(p.out, `
  The administrator %s has a new password, which is in the file %s
  Save the password elsewhere, and then delete that file.
  export DORMOUSE_PASSWORD=$(cat '%s')   # for dormouse commands
`, user, path, strings.ReplaceAll(path, "'", `'\''`))
}

// writePrivateFile creates a file that only its owner can read.
func writePrivateFile(path, content string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(content)
	return errors.Join(err, f.Sync(), f.Close())
}
