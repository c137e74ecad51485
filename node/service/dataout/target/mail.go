package target

import (
	"context"

	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/mail"
)

// TypeMail is the Config.Type of an email target. Unlike other targets, its [Target] is used only for test
// messages. The real alarm emails are sent by an mail.Mailer, which combines the alarms of all shards
// into summaries.
const TypeMail = "mail"

func init() {
	targetTypes[TypeMail] = &targetType{
		fields: "to",
		check: func(c *Config) error {
			if err := mail.CheckAddresses(c.To); err != nil {
				return &FieldError{Field: "to", Reason: err}
			}
			return nil
		},
		open: func(c *Config, env Env) Target { return mailTarget{c.To, env} },
	}
}

type mailTarget struct {
	to  []string
	env Env
}

// Send sends the whole batch of messages as a single email.
func (t mailTarget) Send(ctx context.Context, batch []feed.Message) (int, error) {
	if len(batch) == 0 {
		return 0, nil
	}
	if err := t.env.Mail.SendNow(ctx, &mail.Subscription{Tenant: batch[0].Tenant, Name: t.env.Name, To: t.to}, batch); err != nil {
		return 0, err
	}
	return len(batch), nil
}

func (mailTarget) Close() {}
