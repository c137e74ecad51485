package target

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"dormouse/node/service/dataout/feed"
)

// maxPostgresResponse is the maximum size of a message from a PostgreSQL server, in bytes. It limits
// the memory that a server can make the node allocate.
const maxPostgresResponse = 4 << 20

// verifyCA is the value of Config.Verify that verifies the server's certificate chain but not its host
// name.
const verifyCA = "ca"

func init() {
	targetTypes["postgresql"] = &targetType{
		fields:  "url user password schema tls ca verify certificate key",
		schemes: []scheme{{"postgresql", "5432", false}, {"postgres", "5432", false}},
		example: "postgresql://db.example.com:5432/iot",
		check:   checkPostgres, open: openPostgres,
	}
}

var schemaName = regexp.MustCompile(`^[A-Za-z0-9_-]{1,63}$`)

// checkPostgres validates the options that are specific to a PostgreSQL target.
func checkPostgres(c *Config) error {
	switch u, _ := c.parseURL(); {
	case u.RawQuery != "":
		return fieldError("url", "must not have query parameters like a connection string; use fields such as tls and ca instead")
	case c.database() == "" || strings.Contains(c.database(), "/") || !isPlainText(c.database()):
		return fieldError("url", "must end with the name of the database, as in postgresql://db.example.com:5432/iot")
	case c.User == "":
		return fieldError("user", "is required")
	case c.Verify != "" && c.Verify != "full" && c.Verify != verifyCA:
		return fieldError("verify", "%.40q is not valid: it must be \"full\" or \"ca\"", c.Verify)
	case c.Verify == verifyCA && c.CA == "":
		return fieldError("verify", "the value \"ca\" requires the certificate of the server's CA in the field \"ca\"")
	case c.Verify != "" && !c.usesTLS():
		return fieldError("tls", "must be true when verify is set")
	case c.Schema != "" && !schemaName.MatchString(c.Schema):
		return fieldError("schema", "must be a name of at most 63 letters, digits, '_' or '-'")
	}
	return nil
}

func (c *Config) database() string {
	u, _ := c.parseURL()
	return strings.TrimPrefix(u.Path, "/")
}

// postgresTarget is a Target that inserts each batch of messages into PostgreSQL in one transaction. It
// creates its tables if they do not exist.
type postgresTarget struct {
	*Config
	*redialer[*postgresConn]
	env    Env
	prefix string // prefix of table names: the quoted schema and a dot, or empty
}

type postgresConn struct {
	*pgconn.PgConn
	insert string // the INSERT statement that matches the columns of the server's tables
}

func openPostgres(c *Config, env Env) Target {
	t := &postgresTarget{Config: c, env: env}
	if c.Schema != "" {
		t.prefix = `"` + c.Schema + `".`
	}
	t.redialer = newRedialer(true, t.connectPostgres)
	return t
}

// neutralSettings is a connection string that sets every parameter that the PostgreSQL library would
// otherwise read from the node's environment or home directory. The dummy password prevents the library
// from reading .pgpass.
const neutralSettings = `host=unused port=5432 dbname=unused user=unused password=unused connect_timeout=0
	sslmode=disable sslcert='' sslkey='' sslrootcert='' sslpassword='' sslcertmode=allow sslsni=1 sslnegotiation=postgres
	target_session_attrs=any min_protocol_version=3.0 max_protocol_version=3.0 channel_binding=prefer require_auth=''`

// connectPostgres connects to the PostgreSQL server and logs in. It dials only addresses that the
// outbound.Guard allows.
func (t *postgresTarget) connectPostgres(l *link) (*postgresConn, error) {
	config, err := pgconn.ParseConfig(neutralSettings)
	if err != nil {
		return nil, errors.New("the node's environment variable PGSERVICE names a service that cannot be read: unset the variable")
	}
	config.Database, config.User, config.Password, config.TLSConfig = t.database(), t.User, t.Password, t.tlsConfig()
	config.RuntimeParams = map[string]string{"application_name": t.env.clientName(), "client_encoding": "UTF8"}
	config.MaxProtocolMessageBodyLen = maxPostgresResponse
	config.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
	config.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
		if err := l.life.Err(); err != nil {
			return nil, err // the link has ended, and the library is dialling again to cancel a statement
		}
		conn, err := t.env.Guard.DialContext(ctx, "tcp", t.address())
		if err != nil {
			return nil, err
		}
		return l.closeWithLink(conn), nil
	}
	conn, err := pgconn.ConnectConfig(l.life, config)
	if err != nil {
		return nil, t.explainPostgres(err)
	}
	return &postgresConn{conn, fmt.Sprintf(insertRows, t.prefix, ", device_time", ", "+deviceTime)}, nil
}

func (t *postgresTarget) Send(ctx context.Context, batch []feed.Message) (int, error) {
	columns, count, refusal := encodeRows(batch)
	return t.use(ctx, func(_ context.Context, l *link, conn *postgresConn) (int, error) {
		defer l.startResponseTimer().Stop()
		err := execute(l.life, conn, columns, conn.insert)
		if sqlState(err) == "42P01" { // undefined_table
			err = execute(l.life, conn, nil, strings.Split(fmt.Sprintf(createTables, t.prefix), ";")...)
			if sqlState(err) != "" {
				return 0, l.fail(fmt.Errorf("the database tables do not exist and cannot be created: %w", t.explainPostgres(err)))
			}
			if err == nil {
				err = execute(l.life, conn, columns, conn.insert)
			}
		}
		if sqlState(err) == "42703" { // undefined_column: the table of release 0.2.0 has no device_time
			conn.insert = fmt.Sprintf(insertRows, t.prefix, "", "")
			err = execute(l.life, conn, columns, conn.insert)
		}
		if err == nil {
			err = t.deleteMeasurements(l.life, conn, batch[:count])
		}
		switch state := sqlState(err); {
		case err == nil:
			return count, refusal
		case errors.As(err, new(*RefusedError)):
			return 0, err
		case count > 0 && (strings.HasPrefix(state, "22") || state == "54001"): // a data exception, or JSON that is nested too deeply
			return 0, &RefusedError{t.explainPostgres(err).Error(), count}
		}
		return 0, l.fail(t.explainPostgres(err)) // reconnect, because a new connection may reach a new primary
	})
}

// execute runs SQL statements in one transaction and discards their results. It sets PostgreSQL's statement
// timeout so that the database gives up before the node does. Otherwise a statement that waits for a lock
// would stay on the server after the node's timeout, and each retry would add another.
func execute(ctx context.Context, conn *postgresConn, parameters [][]byte, statements ...string) error {
	var batch pgconn.Batch
	batch.ExecParams(`SELECT set_config('statement_timeout', '12s', true)`, nil, nil, nil, nil)
	for _, statement := range statements {
		batch.ExecParams(statement, parameters, nil, nil, nil)
	}
	return conn.ExecBatch(ctx, &batch).Close()
}

func sqlState(err error) string {
	if answer, ok := errors.AsType[*pgconn.PgError](err); ok {
		return cmp.Or(answer.Code, "?")
	}
	return ""
}

func (t *postgresTarget) explainPostgres(err error) error {
	switch answer, answered := errors.AsType[*pgconn.PgError](err); {
	case answered && strings.HasPrefix(answer.Code, "28"):
		return errors.New(t.withExcerpt("the server rejected the login", answer.Message))
	case answered:
		return errors.New(t.withExcerpt("PostgreSQL returned an error", answer.Message+" (SQLSTATE "+answer.Code+")"))
	case errors.As(err, new(x509.HostnameError)):
		return fmt.Errorf("%w; if the CA issues certificates for this server only, set \"verify\" to \"ca\" to skip the host name check", t.explain(err))
	case strings.Contains(err.Error(), "server refused TLS connection"):
		return errNoTLS
	case errors.Is(err, pgconn.ErrConnClosed):
		return errHungUp
	}
	if failed, ok := errors.AsType[*pgconn.ConnectError](err); ok {
		err = failed.Unwrap()
	}
	return t.explain(err)
}
