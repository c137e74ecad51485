package cli

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
)

func init() { register(declareRetention) }

func declareRetention(inv *invocation) command {
	var only platform.RetentionRuleJSON
	return command{
		Use: "retention", Short: "set how long data and finished operations are kept", Topic: cmdtree.Devices,
		Long: "DATA is MEASUREMENT, EVENT, ALARM, OPERATION, or * for the first three of these. If several rules match the same data, " +
			"a rule with additional conditions overrides a more general one, and otherwise the longest period applies. " +
			"A change that lets stored data expire needs a confirmation, and cannot be undone.",
		Verbs: []command{
			{Use: "list", Short: "list the retention rules", Run: inv.listRetentionRules},
			{Use: "defaults", Short: "show how long data is kept if no rule matches", Run: inv.showRetentionDefaults, Flags: inv.jsonFlag},
			{Use: "add DATA DAYS", Short: "add a rule", Run: func() error { return inv.addRetentionRule(&only) }, Flags: func(f *flagSet) {
				f.StringVar(&only.Type, "type", "*", "apply the rule only to data of this `type`")
				f.StringVar(&only.Fragment, "fragment", "*", "apply the rule only to data that has a fragment with this `name`")
				f.StringVar(&only.Source, "source", "*", "apply the rule only to the device, or the devices of the group, with this `ID`")
			}},
			{Use: "remove ID", Short: "remove a rule", Run: inv.removeRetentionRule},
		},
	}
}

func (inv *invocation) listRetentionRules() error {
	return printTable(inv, platform.RetentionPath, platform.RetentionList, "ID\tDATA\tTYPE\tFRAGMENT\tSOURCE\tDAYS\tWARNING", all, func(r platform.RetentionRuleJSON) []string {
		return []string{shown(r.ID), shown(r.DataType), shown(r.Type), shown(r.Fragment), shown(r.Source), fmt.Sprint(r.MaximumAge), orNone(shown(r.Warning))}
	})
}

func (inv *invocation) showRetentionDefaults() error {
	var d platform.RetentionDefaults
	if err := inv.ask(http.MethodGet, platform.RetentionDefaultsPath, nil, &d); err != nil {
		return err
	}
	period := "until they are deleted"
	if d.OperationMaximumAge > 0 {
		period = fmt.Sprintf("for %d days", d.OperationMaximumAge)
	}
	return inv.printResult(d, func() error {
		return inv.say("Measurements, events and cleared alarms are kept for %d days. Finished operations are kept %s.", d.MaximumAge, period)
	})
}

func (inv *invocation) addRetentionRule(only *platform.RetentionRuleJSON) error {
	days, err := strconv.ParseInt(inv.arguments[1], 10, 64)
	if err != nil {
		return fmt.Errorf("DAYS must be a whole number, but is %q", inv.arguments[1])
	}
	body := *only
	body.DataType = inv.arguments[0]
	body.MaximumAge = days
	// The request omits an empty field, so an unset variable in a script would make the rule delete more.
	if slices.Contains([]string{body.DataType, body.Type, body.Fragment, body.Source}, "") {
		return errors.New("DATA, --type, --fragment and --source must not be empty: use * to match any value")
	}
	var added platform.RetentionRuleJSON
	if err := inv.ask(http.MethodPost, platform.RetentionPath, body, &added); err != nil {
		return err
	}
	return inv.say("%s", printable(strings.TrimSpace("The retention rule "+added.ID+" was added. "+added.Warning)))
}

func (inv *invocation) removeRetentionRule() error {
	return inv.deleteAndSay(platform.RetentionPath+"/"+url.PathEscape(inv.arguments[0]), "The retention rule %s was removed.", shown(inv.arguments[0]))
}
