package msgcode

// texts holds the current wording of each code's message, or of the part of it that does not vary. The manual
// promises the text of AnswerUnknown to API clients. Nothing else depends on these texts.
var texts = map[Code]string{
	AnswerUnknown:  "sent, answer unknown",
	DeviceSilent:   "The device has been silent since the installation began",
	LinesSucceeded: "Succeeded",
	PackageLost:    "The device lost the package before it was installed.",
	JobRestored:    "The server was restored from a backup.",
	MayHaveRun:     "The server was restored from a backup, and checks whether the update has run since.",
	MayRepeat: "Devices may have run the operation after the backup. If the campaign continues, a command runs on them a second time, " +
		"and a device that has got a newer version since is downgraded.",
	ChecksDevices: "When you resume, a device that shows signs of an update since the backup does not get the update again.",
	PausedByUser:  "has paused it",
	Differs:       ", and differs: ",
	InOtherGroups: ". The device also remains in ",
}
