package schedules

import (
	"context"
	"errors"
	"fmt"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/selections"
)

// An obstacle is a sentence that says why a schedule cannot start its runs. It is empty if there is none.

// inspectorOf returns the principal with which the node reads the records of a user and of that user's tenant.
func inspectorOf(home, user string) *access.Principal {
	return &access.Principal{Tenant: home, Home: home, User: user, Permissions: access.TenantRead}
}

// editorObstacle checks the current rights of the schedule's last editor.
func (s *Service) editorObstacle(d *definition) (string, error) {
	e := d.Record.Editor
	inspector := inspectorOf(e.Home, e.User)
	user, userErr := s.o.Users.Self(inspector)
	home, homeErr := s.o.Users.Tenant(inspector, e.Home)
	err := errors.Join(userErr, homeErr)
	grantErr := s.o.Users.CheckGrants(&user)
	rights, actErr := access.Act(&user, d.Tenant, access.AllPermissions)
	var problem string
	switch missing := d.Record.permissions() &^ rights.Permissions; {
	case errors.Is(err, api.ErrNotFound), err == nil && !user.Created.Equal(e.Created):
		problem = "has been removed"
	case err != nil:
		return "", err
	case !user.Enabled:
		problem = "is disabled"
	case errors.Is(grantErr, access.ErrUnauthorized):
		problem = "has signed in through a setting of single sign-on that has since been changed or removed"
	case grantErr != nil:
		return "", grantErr
	case home.Status != access.Active:
		problem = "belongs to a suspended tenant"
	case actErr != nil:
		problem = "may no longer act for this tenant"
	case user.Scope.Limited():
		problem = "is limited to device groups"
	case missing != 0:
		problem = "lacks the permission " + missing.String()
	default:
		return "", nil
	}
	return fmt.Sprintf("The schedule's last editor, %s, %s. Save the schedule to run it with your own rights.", e, problem), nil
}

// asObstacle separates a rejection, which it returns as an obstacle, from a temporary failure.
func asObstacle(err error) (string, error) {
	if sentence, isRefusal := campaigns.IsRefusal(err); isRefusal {
		return sentence, nil
	}
	return "", err
}

// obstacleOf returns what would keep a run from starting now, as far as this node knows.
func (s *Service) obstacleOf(d *definition, names *selections.Binder) (string, error) {
	obstacle, err := s.editorObstacle(d)
	if obstacle != "" || err != nil {
		return obstacle, err
	}
	return groupObstacle(names, &d.Record)
}

// Blocked returns the schedules of a tenant that cannot start their runs, that a restore has paused, or whose runs do not
// reach all devices. It leaves out a schedule that it cannot check, because the overview must work while a part of the
// cluster does not.
func (s *Service) Blocked(ctx context.Context, tenant string) (blocked []api.BlockedSchedule, err error) {
	list, err := s.Entries(tenant)
	ctx, cancel := context.WithTimeout(ctx, showTimeout)
	defer cancel()
	names := s.Binder(ctx, tenant)
	for _, d := range list {
		_, parseErr := d.Record.parse()
		if d.Record.PauseReason == pausedByRestore {
			blocked = append(blocked, api.BlockedSchedule{Name: d.Name, Reason: "The restore from a backup has paused it. Resume it when it should run again."})
		}
		if d.Record.isPaused() || parseErr != nil {
			continue
		}
		one := api.BlockedSchedule{Name: d.Name}
		one.Reason, _ = s.obstacleOf(&d, names)
		if one.Reason == "" && ctx.Err() == nil {
			one.Partly = true
			one.Reason, _ = s.historyOf(&d).shortfall()
		}
		if one.Reason != "" {
			blocked = append(blocked, one)
		}
	}
	return blocked, err
}
