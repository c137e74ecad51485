package bulkops

import (
	"encoding/json"

	"dormouse/actors/command"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/internal/campaigns/campaign"
)

// show is a job as clients see it: without the secrets that its command writes.
func (s *Service) show(j *job) platform.BulkOperation {
	b, registry, text := j.show(), s.modelOf(j), j.commandText()
	b.Prototype, b.Note = command.BlankJSON(j.Prototype, registry), command.BlankNote(j.Note, text, registry)
	if len(j.Counts.Reasons) > 0 {
		b.Details.Reasons = map[string]int64{}
	}
	for reason, n := range j.Counts.Reasons {
		b.Details.Reasons[command.BlankReason(reason, text, registry)] += n
	}
	return b
}

// modelOf says which secrets a job has: by the tenant's definitions, and by those that it once had.
func (s *Service) modelOf(j *job) *model.Registry {
	return s.env.ModelOf(s.tenant).WithSecrets(j.Secrets)
}

// rememberSecrets keeps the secrets of a job blanked when their definitions are gone.
func (s *Service) rememberSecrets(j *job) {
	j.Secrets = command.SecretsToRemember(j.commandText(), s.modelOf(j))
}

func (j *job) commandText() string {
	n, _ := platform.ParsePrototype(j.Prototype) // it was checked at the creation
	return n.Text
}

// isShownPrototype reports that a client sends the prototype of a job back as it was shown.
// That stands for the stored one, with its secrets.
func (s *Service) isShownPrototype(prototype json.RawMessage, j *job) bool {
	return campaign.SameJSON(prototype, s.show(j).Prototype)
}

// checkNotBlanked refuses a prototype that has blanks in place of a secret.
func (s *Service) checkNotBlanked(n platform.NewOperation) error {
	if err := command.CheckNotBlanked(n.Text, s.env.ModelOf(s.tenant)); err != nil {
		return backend.Refuse(backend.ErrUnprocessable, "%v", err)
	}
	return nil
}
