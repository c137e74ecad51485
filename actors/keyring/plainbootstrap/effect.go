package plainbootstrap

import (
	"fmt"

	"dormouse/codec/platform"
)

// EffectCode is the code with which a user confirms that a request opens plain bootstrap.
const EffectCode = "plain-bootstrap"

// TriggerEffect describes the effect of asking devices to bootstrap.
func TriggerEffect(devices int64) platform.Effect {
	return effect(devices, fmt.Sprintf("for one bootstrap, which must begin within %.0f minutes after the device is asked", TriggerTime.Minutes()))
}

// Effect describes the effect of giving the permission Once or Always to devices.
func (p Permission) Effect(devices int64) platform.Effect {
	if p == Always {
		return effect(devices, "permanently")
	}
	return effect(devices, fmt.Sprintf("for one bootstrap, which must begin within %.0f hours", AllowedTime.Hours()))
}

func effect(devices int64, period string) platform.Effect {
	subject := fmt.Sprintf("%d devices", devices)
	if devices == 1 {
		subject = "1 device"
	}
	return platform.Effect{
		Code: EffectCode, Counts: map[string]int64{"devices": devices},
		Message: fmt.Sprintf("The unencrypted bootstrap of %s would be opened %s. "+
			"While it is open, anybody who knows the endpoint name can obtain the device's key.", subject, period),
	}
}
