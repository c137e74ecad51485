cases:
  - {page: me, do: password, covered: TestFormsThatChangeTheSession}
  - {page: me/second-factor, do: enrol, covered: TestFormsThatChangeTheSession}
  - {page: me/second-factor, do: confirm, covered: TestFormsThatChangeTheSession}
  - {page: me/second-factor, do: remove, covered: TestFormsThatChangeTheSession}
  - {page: me, do: taste, fields: {zone: Asia/Tokyo}, rival: {zone: Europe/Paris}}

  - {page: views, at: "devices?q=meter", do: save, fields: {name: Meters}}
  - {page: views, do: pin}
  - {page: views, do: delete}

  - {page: people/tokens, do: add, fields: {label: billing}}
  - {page: people/tokens, do: revoke}
  - {page: people/policy, do: save, fields: {length: "14"}, rival: {length: "15"}}

  - {page: people, do: add, fields: {name: ann, password: a word that nobody guesses}}
  - page: people/users/{user}
    also: &ofTenant ["tenants/{tenant}/users/{user}"]
    at: people/users/ann
    do: save
    fields: {role: operator, enabled: "no"}
    rival: {role: device-admin}
  - {page: "people/users/{user}", also: *ofTenant, at: people/users/ann, do: password, fields: {password: another word that nobody guesses}}
  - {page: "people/users/{user}", also: *ofTenant, at: people/users/ann, do: unlock, unshown: The user is not locked out.}
  - {page: "people/users/{user}", also: *ofTenant, at: people/users/ann, do: reset, unshown: The user has no second factor., status: 404}
  - page: people/users/{user}
    also: *ofTenant
    at: people/users/ann
    do: enable
    fields: {enabled: "yes"}
    unshown: Only users of single sign-on have this form.
  - page: people/users/{user}
    also: *ofTenant
    at: people/users/admin
    before: ['POST {agent}/tokens {"label":"export"}']
    do: revoke
  - {page: "people/users/{user}", also: *ofTenant, at: people/users/ann, do: delete}

  - {page: tenants, do: add, fields: {id: acme, company: Acme, admin: kim, password: a word that nobody guesses}}
  - {page: "tenants/{tenant}/users", at: tenants/acme/users, do: add, fields: {name: bob, password: a word that nobody guesses}}
  - {page: "tenants/{tenant}/policy", at: tenants/acme/policy, do: save, fields: {length: "14"}, rival: {length: "15"}}
  - {page: "tenants/{tenant}", at: tenants/acme, do: save, fields: {company: Acme Ltd, devices: "50"}, rival: {devices: "60"}}
  - {page: "tenants/{tenant}", at: tenants/acme, do: status}
  - {page: "tenants/{tenant}", at: tenants/acme, do: delete}
