package access

import "testing"

func TestRefusalsExplainThePermission(t *testing.T) {
	for one := Permissions(1); one < permissionsEnd; one <<= 1 {
		if permissionActions[one] == "" {
			t.Errorf("permissionActions does not say what %s allows", one)
		}
	}
	p := Principal{Home: "acme", User: "bob", Permissions: reader}
	const want = "forbidden: acme/bob may not see users. This requires the permission user:read, which the role tenant-admin has"
	if err := p.Must(UserRead | DataRead); err == nil || err.Error() != want {
		t.Error(err)
	}
}
