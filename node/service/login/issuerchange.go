package login

import (
	"strings"

	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// Single sign-on identifies a person by issuer and subject, so every person appears to be new after the
// provider's address has changed. Only the operator can know that two issuers are the same provider
// with the same subjects. If the operator declares this, each user is relinked to the new issuer at the
// next sign-in. Otherwise, a person who seems to have a user under another issuer is rejected, because
// a second user would be a duplicate, or would give access to a person whose user is disabled.

// relinkUsers keeps a person's single sign-on accounts usable after the OpenID Connect provider's issuer URL
// has changed. In every tenant, it moves the person's account from one of in.PreviousIssuers to the current
// issuer. It skips a tenant in which the person already has an account under the current issuer.
func (c *change) relinkUsers(in *access.ExternalSignIn) error {
	return c.Scan(wire.ClassTenant, nil, nil, false, func(key, _ []byte) (bool, error) {
		tenant := string(key)
		if _, found, err := c.externalUser(tenant, in.Identity); err != nil || found {
			return err == nil, err
		}
		for issuer := range strings.FieldsSeq(in.PreviousIssuers) {
			before, found, err := c.externalUser(tenant, access.Identity{Issuer: issuer, Subject: in.Identity.Subject})
			if err != nil {
				return false, err
			}
			if found {
				u := before
				u.Identity = in.Identity
				c.Batch.Delete(wire.ClassDefinition, access.IdentityKey(tenant, before.Identity))
				c.Batch.Put(wire.ClassDefinition, access.IdentityKey(tenant, u.Identity), []byte(u.Name))
				return true, c.saveUser(&u, "user.relinked", before)
			}
		}
		return true, nil
	})
}

// checkOtherIssuers rejects a person's first single sign-on if the person seems to have an account in
// in.Tenant already, under a different OpenID Connect issuer. An account is taken to be the person's if it
// has the same subject, user name or e-mail address.
func (c *change) checkOtherIssuers(in *access.ExternalSignIn) error {
	return c.group.Page(wire.ClassUser, access.UsersOf(in.Tenant), nil, MaxUsers, func(key, value []byte) error {
		u, err := access.ParseUser(in.Tenant, access.UserOfKey(in.Tenant, key), value)
		if err != nil || !u.IsExternal() || u.Identity.Issuer == in.Identity.Issuer {
			return err
		}
		const found = "The existing user %s appears to be your account, but it belongs to a different identity provider, %s. "
		isSameSubject := u.Identity.Subject == in.Identity.Subject
		isSameName := u.Name == in.Name || u.Email != "" && strings.EqualFold(u.Email, in.Email)
		switch {
		case !u.Enabled && (isSameSubject || isSameName): // removing this user would let the person in
			return api.Refuse(api.ErrForbidden, "The existing user %s appears to be your account, but it is disabled. "+
				"Ask an admin of the tenant %s if you need access.", u.Name, u.Tenant)
		case isSameSubject:
			return api.Refuse(api.ErrForbidden, found+"If that is a previous address of this provider, the operator of this server must name it in --oidc-previous-issuer. "+
				"Otherwise an admin of the tenant %s must remove that user.", u.Name, u.Identity.Issuer, u.Tenant)
		case isSameName:
			return api.Refuse(api.ErrForbidden, found+"An admin of the tenant %s must remove that user before you can sign in.", u.Name, u.Identity.Issuer, u.Tenant)
		}
		return nil
	})
}
