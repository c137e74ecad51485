package keyring

import (
	"fmt"

	"dormouse/codec/platform"
)

// PlainEffectCode is the code with which a user confirms that a request opens plain bootstrap.
const PlainEffectCode = "plain-bootstrap"

// TriggerEffect describes the effect of asking devices to bootstrap.
func TriggerEffect(devices int64) platform.Effect {
	return effect(devices, fmt.Sprintf("for one bootstrap, which must begin within %.0f minutes after the device is asked", PlainTriggerTime.Minutes()))
}

// Effect describes the effect of giving a permission other than PlainNone to devices.
func (p PlainPermission) Effect(devices int64) platform.Effect {
	if p == PlainAlways {
		return effect(devices, "permanently")
	}
	if p == PlainUnused {
		return effect(devices, "until the server sees the key in use, wherever a restore has closed it")
	}
	return effect(devices, fmt.Sprintf("for one bootstrap, which must begin within %.0f hours", PlainAllowedTime.Hours()))
}

func effect(devices int64, period string) platform.Effect {
	subject := fmt.Sprintf("%d devices", devices)
	if devices == 1 {
		subject = "1 device"
	}
	return platform.Effect{
		Code: PlainEffectCode, Counts: map[string]int64{"devices": devices},
		Message: fmt.Sprintf("The unencrypted bootstrap of %s would be opened %s. "+
			"While it is open, anybody who knows the endpoint name can obtain the device's key.", subject, period),
	}
}
