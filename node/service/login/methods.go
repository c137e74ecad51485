package login

import (
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

// These remote methods change users, tenants, tokens and the audit log. They run on the leader of the system
// group, the Raft group that stores this data. A method that creates something, or that checks a secret
// first, is declared with owner.Once so that it is never carried out twice.
var (
	createUser     = system.NewMethod("createUser", owner.Once, (*Service).createUser)
	changeUser     = system.NewMethod("changeUser", owner.Once, (*Service).changeUser)
	removeUser     = system.NewVoidMethod("removeUser", owner.Once, (*Service).removeUser)
	changePassword = system.NewVoidMethod("changePassword", owner.Once, (*Service).changePassword)
	unlockUser     = system.NewVoidMethod("unlockUser", owner.Again, (*Service).unlockUser)

	createTenant = system.NewMethod("createTenant", owner.Once, (*Service).createTenant)
	changeTenant = system.NewMethod("changeTenant", owner.Once, (*Service).changeTenant)
	removeTenant = system.NewVoidMethod("removeTenant", owner.Once, (*Service).removeTenant)

	makeToken   = system.NewMethod("makeToken", owner.Once, (*Service).makeToken)
	revokeToken = system.NewVoidMethod("revokeToken", owner.Once, (*Service).revokeToken)
	writeAudit  = system.NewVoidMethod("writeAudit", owner.Once, (*Service).writeAudit)

	// These remote methods serve second factors, login policies and the summaries of failed logins.
	beginEnrolment   = system.NewMethod("beginEnrolment", owner.Again, (*Service).beginEnrolment)
	confirmEnrolment = system.NewMethod("confirmEnrolment", owner.Once, (*Service).confirmEnrolment)
	removeFactor     = system.NewVoidMethod("removeFactor", owner.Once, (*Service).removeFactor)
	resealFactors    = system.NewVoidMethod("resealFactors", owner.Again, (*Service).resealFactors)
	spendCode        = system.NewMethod("spendCode", owner.Once, (*Service).spendCode)
	setLoginPolicy   = system.NewVoidMethod("setLoginPolicy", owner.Again, (*Service).setLoginPolicy)
	extendSessions   = system.NewVoidMethod("extendSessions", owner.Again, (*Service).extendSessions)
	recordFailures   = system.NewVoidMethod("recordFailures", owner.Once, (*Service).recordFailures)

	// These remote methods store the side effects of logins: upgraded password hashes and lockouts.
	upgradePassword = system.NewVoidMethod("upgradePassword", owner.Again, (*Service).upgradePassword)
	lockSubject     = system.NewVoidMethod("lockSubject", owner.Again, (*Service).lockSubject)
	unlockSubject   = system.NewVoidMethod("unlockSubject", owner.Again, (*Service).unlockSubject)
)
