package login

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pquerna/otp/totp"

	"dormouse/actors/nodeenv"
	"dormouse/codec/wire"
	"dormouse/internal/util/jsonobject"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/persistence/seal"
)

const annLogin = "acme/ann:" + annPassword

type noSeal struct{}

func (noSeal) Seal(dst, text, _ []byte) []byte            { return append(dst, text...) }
func (noSeal) Open(dst, sealed, _ []byte) ([]byte, error) { return append(dst, sealed...), nil }
func (noSeal) Current([]byte) bool                        { return true }

func withFactors(o *options) {
	o.Sealer = func() nodeenv.Sealer { return noSeal{} }
}

func (w *world) wantError(err, want error) {
	w.Helper()
	if !errors.Is(err, want) {
		w.Fatalf("got %v, want %v", err, want)
	}
}

// enrol gives ann a second factor. The function that it returns advances the clock, and yields an unused code.
func (w *world) enrol(by access.Principal) (nextCode func() string, recovery []string) {
	w.Helper()
	enrolment, err := w.BeginEnrolment(w.Context(), &by)
	w.wantError(err, nil)
	nextCode = func() string {
		w.pass(30 * time.Second)
		code, err := totp.GenerateCode(enrolment.Secret, w.now())
		w.wantError(err, nil)
		return code
	}
	codes, err := w.ConfirmEnrolment(w.Context(), &by, FactorConfirmation{Password: annPassword, Code: nextCode()})
	w.wantError(err, nil)
	return nextCode, codes.Codes
}

func (w *world) tryCode(n *node, code string, r access.Request) error {
	r.Authorization = basic(annLogin)
	r.Source = home
	r.Code = access.Secret(code)
	_, err := n.Login(w.Context(), r)
	return err
}

func (w *world) tokenOfAnn(isSession bool) string {
	ann := w.login(annLogin)
	_, text, err := w.MakeToken(w.Context(), &ann, access.NewToken{Scope: ann.Permissions, Expires: w.now().Add(12 * time.Hour), Session: isSession})
	w.wantError(err, nil)
	return string(text)
}

func (w *world) wantLogin(credentials string, want error) {
	w.Helper()
	_, err := w.try(w.node, credentials, home)
	w.wantError(err, want)
}

func TestEnrolmentEndsOtherSessionsAndKeepsTokens(t *testing.T) {
	w := newWorld(t, 1, withFactors)
	own := w.tokenOfAnn(true)
	other := w.tokenOfAnn(true)
	token := w.tokenOfAnn(false)
	w.enrol(w.login(own))
	w.wantLogin(own, nil)
	w.wantLogin(token, nil)
	w.wantLogin(other, access.ErrUnauthorized)
	w.wantLogin(annLogin, ErrCodeRequired)

	admin := w.login("acme/management/admin:" + adminPassword)
	w.wantError(w.ResetFactor(t.Context(), &admin, "ann"), nil)
	w.wantLogin(own, access.ErrUnauthorized)
	w.wantLogin(annLogin, nil)
	w.wantAudited("acme/ann", "user.secondFactorEnrolled")
	w.wantAudited("management/admin", "user.secondFactorRemoved")
}

func (w *world) wantAudited(actor, activity string) {
	w.Helper()
	for _, entry := range w.storedAudit(access.ChangeLog) {
		if strings.Contains(entry, actor) && strings.Contains(entry, activity) {
			return
		}
	}
	w.Errorf("no audit entry has %s by %s", activity, actor)
}

type lostSeal struct{ noSeal }

func (lostSeal) Open(_, _, _ []byte) ([]byte, error) { return nil, seal.ErrKey }

func TestFactorWhoseSealKeyIsLostMustBeReset(t *testing.T) {
	var isLost atomic.Bool
	w := newWorld(t, 1, func(o *options) {
		withFactors(o)
		o.Sealer = func() nodeenv.Sealer {
			if isLost.Load() {
				return lostSeal{}
			}
			return noSeal{}
		}
	})
	nextCode, _ := w.enrol(w.login(annLogin))
	isLost.Store(true)
	w.wantError(w.tryCode(w.node, nextCode(), access.Request{}), api.ErrConflict)
	w.wantLogin(annLogin, ErrCodeRequired)
	admin := w.login("acme/management/admin:" + adminPassword)
	w.wantError(w.ResetFactor(t.Context(), &admin, "ann"), nil)
	w.wantLogin(annLogin, nil)
}

func TestUnlockWorksOnEveryNodeAndAtKnownAddresses(t *testing.T) {
	w := newWorld(t, 3, withFactors)
	admin := w.login("acme/management/admin:" + adminPassword)
	other := w.nodes[2]
	try := func(credentials string) error {
		_, err := w.try(other, credentials, home)
		return err
	}
	lock := func() {
		for range access.UserPolicy.Free + 1 {
			w.wantError(try("acme/ann:wrong"), access.ErrUnauthorized)
		}
		w.wantError(try(annLogin), access.ErrThrottled)
	}
	for range 2 { // the second lock is that of an address from which ann has logged in
		lock()
		w.pass(time.Millisecond)
		w.wantError(w.UnlockUser(t.Context(), &admin, "ann"), nil)
		w.wantError(try(annLogin), nil)
	}
	lock()
}

func TestRejectedSignOnsAreAudited(t *testing.T) {
	w := newWorld(t, 1, withFactors)
	in := access.ExternalSignIn{
		Identity: access.Identity{Issuer: "https://id.example", Subject: "s"}, Tenant: "acme", Roles: access.RoleReader, Name: "sam", Life: time.Hour,
	}
	_, err := w.SignInExternal(t.Context(), in)
	w.wantError(err, nil)
	w.NoteRejectedSignOn(in)
	w.NoteRejectedSignOn(access.ExternalSignIn{Tenant: "acme", Name: "planted-name"})
	w.sendReports(t.Context(), time.Minute)
	entries := fmt.Sprint(w.storedAudit(access.FailureLog))
	if strings.Count(entries, `"rejectedSignOns":1`) != 2 || !strings.Contains(entries, "user/sam") || strings.Contains(entries, "planted") {
		t.Errorf("the audit log has %q", entries)
	}
}

func TestCodeWorksOnceInTheCluster(t *testing.T) {
	w := newWorld(t, 3, withFactors)
	nextCode, recovery := w.enrol(w.login(annLogin))
	for _, code := range []string{nextCode(), recovery[0]} {
		results := make(chan error)
		for _, n := range w.nodes {
			go func() { results <- w.tryCode(n, code, access.Request{}) }()
		}
		counts := map[error]int{}
		for range w.nodes {
			counts[<-results]++
		}
		if counts[nil] != 1 || counts[ErrWrongCode] != 2 {
			t.Errorf("%s: %v", code, counts)
		}
	}
}

func TestWrongCodesLockDespiteTheRightPassword(t *testing.T) {
	w := newWorld(t, 1, withFactors)
	_, recovery := w.enrol(w.login(annLogin))
	for range access.UserPolicy.Free + 1 {
		w.wantError(w.tryCode(w.node, "12345", access.Request{}), ErrWrongCode)
	}
	w.wantError(w.tryCode(w.node, recovery[0], access.Request{}), access.ErrThrottled)
	w.pass(time.Minute)
	w.wantError(w.tryCode(w.node, recovery[0], access.Request{}), nil)
}

func TestWithoutMajorityACodeAuthorizesOnlyOneRescue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, withFactors)
		nextCode, _ := w.enrol(w.login(annLogin))
		code := nextCode()
		w.sys.lead(nil)
		if err := w.tryCode(w.node, code, access.Request{}); !lacksLeader(err) {
			t.Errorf("an ordinary request: %v", err)
		}
		for range 2 {
			w.wantError(w.tryCode(w.node, code, access.Request{Purpose: access.ForRescue, Run: "a"}), nil)
		}
		w.wantError(w.tryCode(w.node, code, access.Request{Purpose: access.ForRescue, Run: "b"}), ErrWrongCode)
		w.sys.lead(w.nodes[1])
		w.sendReports(t.Context(), time.Minute)
		w.wantError(w.tryCode(w.nodes[1], code, access.Request{}), ErrWrongCode)
	})
}

func TestPolicyLimitsExistingSessions(t *testing.T) {
	w := newWorld(t, 1, withFactors)
	busy := w.tokenOfAnn(true)
	idle := w.tokenOfAnn(true)
	token := w.tokenOfAnn(false)
	ann := w.login(annLogin)
	policy := Policy{SessionIdleTime: jsonobject.Duration(10 * time.Minute), SessionMaxAge: jsonobject.Duration(time.Hour)}
	w.wantError(w.SetLoginPolicy(t.Context(), &ann, PolicyChange{Policy: policy}), nil)
	for range 6 {
		w.pass(9 * time.Minute)
		w.wantLogin(busy, nil)
		w.wantError(extendSessions.Do(t.Context(), w.Service, nil, w.upkeep.takeUses()), nil)
	}
	w.wantLogin(idle, access.ErrUnauthorized)
	w.pass(9 * time.Minute)
	w.wantLogin(busy, access.ErrUnauthorized)

	policy.RequireSecondFactor = true
	w.wantError(w.SetLoginPolicy(t.Context(), &ann, PolicyChange{Policy: policy, Confirm: true}), nil)
	w.wantLogin(annLogin, ErrMustEnrol)
	w.wantLogin(token, nil)
	w.wantLogin("management/admin:"+adminPassword, nil)
	w.wantAudited("acme/ann", "loginPolicy.changed")
}

func (w *world) storedAudit(part access.AuditLog) (entries []string) {
	err := w.group.Scan(wire.ClassAudit, []byte(part.Of("acme")+"\x00"), nil, false, func(_, value []byte) (bool, error) {
		entries = append(entries, string(value))
		return true, nil
	})
	w.wantError(err, nil)
	return entries
}

func TestFailedLoginsPushOutNothingElse(t *testing.T) {
	const quota = 100
	w := newWorld(t, 1, func(o *options) {
		withFactors(o)
		o.AuditMost = quota
	})
	w.tokenOfAnn(true)
	others := func() string { return fmt.Sprint(w.storedAudit(access.ChangeLog), w.storedAudit(access.SessionLog)) }
	before := others()
	for i := range 100_000 {
		name := []string{"ann", "planted-name"}[i%2]
		_, _ = w.try(w.node, "acme/"+name+":planted-guess", netip.MustParseAddr("198.51.100.1"))
		if i%1000 == 999 {
			w.pass(summaryPeriod)
			w.sendReports(t.Context(), time.Minute)
		}
	}
	summaries := w.storedAudit(access.FailureLog)
	if others() != before || len(summaries) == 0 || len(summaries) > quota+2 {
		t.Fatalf("%d summaries; the other entries were %q, and are %q", len(summaries), before, others())
	}
	if strings.Contains(fmt.Sprint(summaries, w.log), "planted") {
		t.Error("a password or an unknown name was recorded")
	}
	var f failures
	w.wantError(json.Unmarshal([]byte(summaries[0][strings.LastIndex(summaries[0], "{"):]), &f), nil)
	if f.WrongPasswords+f.WhileLocked != 500 {
		t.Errorf("the summary of 500 attempts is %+v", f)
	}
}

func TestRequiredFactorDoesNotPreventARescue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, withFactors)
		ann := w.login(annLogin)
		w.wantError(w.SetLoginPolicy(t.Context(), &ann, PolicyChange{Policy: Policy{RequireSecondFactor: true}, Confirm: true}), nil)
		rescue := access.Request{Purpose: access.ForRescue}
		w.wantError(w.tryCode(w.node, "", rescue), ErrMustEnrol)
		for _, leader := range []*node{nil, w.node} {
			w.sys.lead(leader)
			w.wantError(w.tryCode(w.node, "", rescue), nil)
			w.wantLogin(annLogin, ErrMustEnrol)
		}
	})
}

func TestPasswordThatNoCodeFollowsIsCounted(t *testing.T) {
	w := newWorld(t, 1, withFactors)
	nextCode, _ := w.enrol(w.login(annLogin))
	for range 3 {
		w.wantLogin(annLogin, ErrCodeRequired)
	}
	w.wantError(w.tryCode(w.node, nextCode(), access.Request{}), nil)
	list, _ := w.upkeep.takeReports()
	if len(list) != 1 || list[0].MissingCodes != 2 {
		t.Errorf("got %+v", list)
	}
}

func TestAttemptOfADisabledUserIsNoWrongPassword(t *testing.T) {
	w := newWorld(t, 1, withFactors)
	ann := w.login(annLogin)
	_, err := w.CreateUser(t.Context(), &ann, access.NewUser{Name: "bob", Password: "a word that nobody guesses", Disabled: true})
	w.wantError(err, nil)
	w.wantLogin("acme/bob:a word that nobody guesses", access.ErrUnauthorized)
	list, _ := w.upkeep.takeReports()
	if len(list) != 1 || list[0].WhileDisabled != 1 || list[0].WrongPasswords != 0 {
		t.Errorf("got %+v", list)
	}
}

func TestWrongTokensAndTheLockOfTheirNetworkAreCounted(t *testing.T) {
	w := newWorld(t, 1, withFactors)
	revoked := w.tokenOfAnn(true)
	w.enrol(w.login(annLogin))
	stranger := netip.MustParseAddr("198.51.100.1")
	attempts := access.SourcePolicy.Free + 1
	for range attempts {
		_, err := w.try(w.node, revoked, stranger)
		w.wantError(err, access.ErrUnauthorized)
	}
	list, _ := w.upkeep.takeReports()
	if len(list) != 1 || list[0].WrongTokens != int64(attempts) || list[0].NetworkLocks == 0 || list[0].Sources[0] != stranger {
		t.Errorf("got %+v", list)
	}
}

func TestResetOfTheAdministratorEndsSessionsAndTokens(t *testing.T) {
	w := newWorld(t, 1, withFactors)
	admin := w.login("management/admin:" + adminPassword)
	_, session, err := w.MakeToken(t.Context(), &admin, access.NewToken{Scope: admin.Permissions, Expires: w.now().Add(time.Hour), Session: true})
	w.wantError(err, nil)
	w.wantError(w.SetLoginPolicy(t.Context(), &admin, PolicyChange{Policy: Policy{MinPasswordLength: 30}}), nil)
	newToken := func() string {
		_, text, err := w.MakeToken(t.Context(), &admin, access.NewToken{Scope: admin.Permissions, Expires: w.now().Add(time.Hour)})
		w.wantError(err, nil)
		return string(text)
	}
	token := newToken()
	_, err = w.Again(t.Context(), "password")
	w.wantError(err, ErrCommonPassword)
	w.pass(time.Second)
	_, err = w.Again(t.Context(), "shorter than the policy")
	w.wantError(err, nil)
	w.wantLogin(token, access.ErrUnauthorized)
	token = newToken()
	_, err = w.Again(t.Context(), "shorter than the policy") // as the next leader does
	w.wantError(err, nil)
	w.wantLogin(token, nil)
	w.wantLogin(string(session), access.ErrUnauthorized)
	w.wantLogin("management/admin:shorter than the policy", nil)
	if !strings.Contains(fmt.Sprint(w.log), "login policy") {
		t.Errorf("the log has no warning: %v", w.log)
	}
}

func TestRequiringTheFactorNeedsConsentOnlyIfAPasswordStops(t *testing.T) {
	w := newWorld(t, 1, withFactors)
	ann := w.login(annLogin)
	require := PolicyChange{Policy: Policy{RequireSecondFactor: true}}
	effects := api.UnconfirmedEffects(w.SetLoginPolicy(t.Context(), &ann, require))
	if len(effects) != 1 || effects[0].Counts["users"] != 1 {
		t.Fatalf("got %+v", effects)
	}
	w.wantError(w.SetLoginPolicy(t.Context(), &ann, require, RequireFactorEffect), nil)
	w.wantError(w.SetLoginPolicy(t.Context(), &ann, PolicyChange{}), nil)
	w.enrol(ann)
	w.wantError(w.SetLoginPolicy(t.Context(), &ann, require), nil)
}

func TestCommonPasswordsAreRejected(t *testing.T) {
	w := newWorld(t, 1, withFactors)
	ann := w.login(annLogin)
	_, err := w.CreateUser(t.Context(), &ann, access.NewUser{Name: "bob", Password: "password"})
	w.wantError(err, ErrCommonPassword)
	_, err = w.ChangeUser(t.Context(), &ann, "ann", access.UserChange{Password: new(access.Secret("Password1"))}, 0)
	w.wantError(err, ErrCommonPassword)
	w.wantError(w.ChangePassword(t.Context(), &ann, annPassword, "12345678"), ErrCommonPassword)
}

func TestEnablingAUserRevivesNoSession(t *testing.T) {
	w := newWorld(t, 1, withFactors)
	session := w.tokenOfAnn(true)
	admin := w.login("acme/management/admin:" + adminPassword)
	for _, isEnabled := range []bool{false, true} {
		_, err := w.ChangeUser(t.Context(), &admin, "ann", access.UserChange{Enabled: &isEnabled}, 0)
		w.wantError(err, nil)
	}
	w.wantLogin(session, access.ErrUnauthorized)
}
