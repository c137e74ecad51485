package program

import (
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"dormouse/internal/util/durable"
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
		err = durable.CreatePrivate(path, []byte(password+"\n"))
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
