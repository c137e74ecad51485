//go:build servers

package dataouttest

import (
	"fmt"
	"os"
	"os/user"
	"strconv"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"dormouse/node/service/dataout/target"
)

// Postgres is a PostgreSQL server for tests. It has the database "postgres", and User is its superuser.
type Postgres struct {
	*process
	certificates *Certificates
}

// StartPostgres initializes and starts a PostgreSQL server that runs until the test ends. PostgreSQL
// does not run as root, so a test that runs as root starts the server as the user "nobody".
func StartPostgres(t testing.TB, o Options) *Postgres {
	program := findProgram(t, "postgres", "postgresql")
	initdb := findProgram(t, "initdb", "postgresql")
	var owner *syscall.Credential
	if os.Getuid() == 0 {
		nobody, err := user.Lookup("nobody")
		must(t, err)
		uid, _ := strconv.Atoi(nobody.Uid)
		gid, _ := strconv.Atoi(nobody.Gid)
		owner = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	}
	p := &Postgres{newProcess(t, owner), certificatesFor(t, o)}
	p.run(initdb, "-D", "data", "-U", User, "--pwfile", p.writeFile("password", Password), "-A", "scram-sha-256", "-E", "UTF8", "--no-locale", "--no-sync")
	settings := fmt.Sprintf("listen_addresses = '127.0.0.1'\nport = %d\nunix_socket_directories = ''\ntimezone = 'UTC'\n%s\n", p.port, o.Settings)
	access := "host all all 127.0.0.1/32 scram-sha-256\n"
	if o.TLS {
		settings += fmt.Sprintf("ssl = on\nssl_ca_file = '%s'\nssl_cert_file = '%s'\nssl_key_file = '%s'\n", p.certificates.writeFiles(p.process)...)
		access = "hostssl all all 127.0.0.1/32 scram-sha-256 clientcert=verify-full\n"
	}
	p.writeFile("data/postgresql.conf", settings)
	p.writeFile("data/pg_hba.conf", access)
	p.arguments = []string{program, "-D", "data"}
	p.stopSignal = syscall.SIGINT
	p.Start()
	return p
}

// Config implements Server.
func (p *Postgres) Config() target.Config {
	return p.certificates.addTo(target.Config{
		Type: "postgresql", URL: "postgresql://" + loopback(p.port) + "/postgres", User: User, Secrets: target.Secrets{Password: Password},
	})
}

// Start implements Server.
func (p *Postgres) Start() {
	p.start()
	p.Connect().Close(patient(p.t))
}

// Connect opens a database connection as User. It retries while the server is still starting.
func (p *Postgres) Connect() (conn *pgconn.PgConn) {
	config, err := pgconn.ParseConfig(fmt.Sprintf("postgresql://%s:%s@%s/postgres?sslmode=disable", User, Password, loopback(p.port)))
	must(p.t, err)
	config.TLSConfig = p.certificates.clientTLS(p.t)
	Eventually(p.t, func() error {
		conn, err = pgconn.ConnectConfig(patient(p.t), config)
		return err
	})
	return conn
}

// Query runs SQL statements and returns the rows of the last statement as strings. NULL is returned as
// "".
func (p *Postgres) Query(statements string) (rows [][]string) {
	p.t.Helper()
	conn := p.Connect()
	defer conn.Close(patient(p.t))
	results, err := conn.Exec(patient(p.t), statements).ReadAll()
	must(p.t, err)
	for _, values := range results[len(results)-1].Rows {
		var row []string
		for _, value := range values {
			row = append(row, string(value))
		}
		rows = append(rows, row)
	}
	return rows
}

// Received implements Server. It must not be called while the server is stopped.
func (p *Postgres) Received() (all []Received) {
	if p.Query(`SELECT to_regclass('dormouse_messages')`)[0][0] == "" {
		return nil
	}
	// Sorting by xmin gives the order of the transactions. All rows of one transaction become visible
	// together.
	for _, row := range p.Query(`SELECT json_build_object('id', id, 'source', source, 'type', type, 'subject', device, 'time', time, 'data', data)
		FROM dormouse_messages ORDER BY xmin::text::bigint, id`) {
		all = append(all, Received{Payload: []byte(row[0])})
	}
	return all
}
