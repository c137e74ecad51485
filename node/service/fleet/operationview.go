package fleet

import (
	"time"

	"dormouse/actors/command"
	"dormouse/actors/operations"
	"dormouse/codec/platform"
	"dormouse/node/core/present"
	"dormouse/node/service/updates"
)

// presentOperation converts a stored operation to its API form. It adds the device's name, the reason
// why a pending operation is waiting and the progress of a firmware update, and redacts secrets.
func (v view) presentOperation(op *operations.Operation) (platform.Operation, error) {
	p, err := present.Operation(op)
	if err != nil {
		return p, err
	}
	now := time.Now()
	r, found, err := v.records(op.Device.Endpoint())
	if err != nil {
		return p, err
	}
	if found {
		command.BlankOperation(&p, v.env.ModelOf(r.Record.Tenant))
		p.DeviceName = deviceName(r.Record.Name, []byte(r.Record.Settings.Fragments))
		p.Waiting, err = v.explainWait(op, &r, now)
		if err == nil {
			err = v.addWakeStatus(&p, &r, now)
		}
		if err == nil {
			err = updates.AddStatus(v.reader(), &p, op, &r, now, func() (*platform.Waiting, error) {
				w := v.findWaitReason(0, op, &r, now)
				return w, v.explainHold(w, op, &r)
			})
		}
		return p, err
	}
	m, found, err := v.other(op.Device)
	p.DeviceName = m.Name
	if !found { // only an agent's operation keeps its secrets, because the agent needs them
		command.BlankOperation(&p, v.env.ModelOf(v.whose.tenant))
	} else if op.Status == operations.Pending {
		p.Waiting = v.explainAgentWait(op)
	}
	return p, err
}
