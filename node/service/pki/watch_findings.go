package pki

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"dormouse/node/api/access"
)

const (
	day        = 24 * time.Hour
	timeLayout = "2006-01-02 15:04 UTC"
)

// These are the warning periods before a certificate expires. Server certificates have the longest
// period, because each device that has pinned the certificate must be bootstrapped again.
const (
	ServerNotice = 180 * day
	CANotice     = 90 * day
	DeviceNotice = 60 * day

	// The warning period for a certificate issued through EST is the last twentieth of its validity,
	// and at most 14 days.
	maxESTNotice     = 14 * day
	estNoticeDivisor = 20
)

// These are the types of the expiry alarms. A tenant has at most one open alarm of each type.
const (
	TrustedCAAlarm = "dormouse_TrustedCertificateExpiry"
	OwnCAAlarm     = "dormouse_CertificateAuthorityExpiry"
	ServerAlarm    = "dormouse_ServerCertificateExpiry"
	DevicesAlarm   = "dormouse_DeviceCertificateExpiry"
)

// Finding describes a certificate that expires soon or has expired. A single finding covers all
// expiring device certificates of a tenant.
type Finding struct {
	Type           string // the type of the alarm that reports the finding
	End            time.Time
	Sentence, Cure string // the problem and its remedy; without relative times, so the texts are stable
}

func describeEnd(end, now time.Time) string {
	verb := "expires on "
	if now.After(end) {
		verb = "expired on "
	}
	return verb + end.UTC().Format(timeLayout)
}

// followRenewals determines how long a CA stays valid when its renewed certificates are taken into account.
// Starting from certificate c, it returns the last renewal that continues the CA's validity without
// interruption. If a further renewal becomes valid only later, the result gap is a sentence that tells the
// user so. The argument all lists the trusted certificates, and must be sorted by NotBefore.
func followRenewals(c Certificate, all []Certificate) (last Certificate, gap string) {
	for _, next := range all {
		if next.CA != c.CA || !isUsable(&next) || !next.NotAfter.After(c.NotAfter.Time) {
			continue
		}
		if !Continues(next.NotBefore.Time, c.NotAfter.Time) {
			return c, " Its renewed certificate is not valid before " + next.NotBefore.UTC().Format(timeLayout) + "."
		}
		c = next
	}
	return c, ""
}

// Findings returns a tenant's certificates that expire soon or have expired, earliest expiry first. Server
// certificates are reported to the management tenant. If the result complete is false, some shard did not
// respond, and device certificates may be missing from the list.
func (s *Watch) Findings(ctx context.Context, tenant string) (list []Finding, complete bool, err error) {
	all, err := s.o.Trust.List(tenant)
	if err != nil {
		return nil, false, err
	}
	now := time.Now()
	authorities := effectiveCertificates(all, now)
	slices.SortStableFunc(all, func(a, b Certificate) int { return a.NotBefore.Compare(b.NotBefore.Time) })
	for _, c := range authorities {
		c, gap := followRenewals(c, all)
		switch end := c.NotAfter.Time; {
		case end.Sub(now) >= CANotice:
		case c.Own:
			list = append(list, Finding{OwnCAAlarm, end, "The tenant's own CA " + describeEnd(end, now) + ".",
				"Renew the CA on the Certificates page, or run: dormouse certificates renew-ca"})
		default:
			list = append(list, Finding{TrustedCAAlarm, end, fmt.Sprintf("The trusted CA %.80q %s.%s", c.Name, describeEnd(end, now), gap),
				"Devices cannot connect with certificates from an expired CA. Add the CA's renewed certificate, or disable the CA if no device needs it."})
		}
	}
	if tenant == access.Management {
		servers, err := s.o.Servers()
		if err != nil {
			return nil, false, err
		}
		for _, c := range servers {
			if end := c.End(); end.Sub(now) < ServerNotice {
				list = append(list, Finding{ServerAlarm, end, fmt.Sprintf("The server certificate %q %s.", c.Name, describeEnd(end, now)),
					"Devices may have pinned this certificate. Add a new certificate with dormouse server-certificates add, " +
						"bootstrap the devices so that they use it, and then remove the old certificate."})
			}
		}
	}
	sum, missing := s.count(ctx, tenant, authorities, true)
	if len(sum.First) > 0 {
		end := sum.First[0].NotAfter
		sentence := fmt.Sprintf("%d devices have a certificate or an intermediate CA that expires soon. The earliest %s.", sum.Ending, describeEnd(end, now))
		if sum.Ending == 1 {
			sentence = "1 device has a certificate or an intermediate CA that " + describeEnd(end, now) + "."
		}
		list = append(list, Finding{DevicesAlarm, end, sentence, "The Certificates page lists the affected devices. Each device needs a new certificate or chain, and must then reconnect with it."})
	}
	slices.SortFunc(list, func(a, b Finding) int { return cmp.Or(a.End.Compare(b.End), cmp.Compare(a.Sentence, b.Sentence)) })
	return list, missing == 0, nil
}
