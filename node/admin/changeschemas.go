package admin

import (
	"strings"

	"dormouse/node/service/dataout/feed"
)

// changeEventSchema describes a change as streams and subscriptions deliver it. Each type of change has a schema of its
// own, so that a generated client knows the fields of the data once it has compared the type.
func changeEventSchema() *schema {
	union := &schema{name: "ChangeEvent"}
	var variants []tree
	mapping := tree{}
	for _, changeType := range feed.Types() {
		variant := changeVariantSchema(changeType)
		union.parts = append(union.parts, variant)
		variants = append(variants, variant.reference())
		mapping[changeType] = variant.reference()["$ref"]
	}
	union.tree = tree{
		"description":   "A change as a CloudEvent. Its type determines the schema of its data. Ignore types that you do not know.",
		"oneOf":         variants,
		"discriminator": tree{"propertyName": "type", "mapping": mapping},
	}
	return union
}

// changeVariantSchema describes the changes of one type. For dormouse.alarm.created, it is called AlarmCreatedChange.
func changeVariantSchema(changeType string) *schema {
	noun, verb, _ := strings.Cut(strings.TrimPrefix(changeType, "dormouse."), ".")
	data := changeDataSchema(noun, verb)
	return &schema{name: upperFirst(noun) + upperFirst(verb) + "Change", parts: []*schema{data}, tree: tree{
		"type":     "object",
		"required": []string{"specversion", "id", "source", "type", "time", "datacontenttype", "data"},
		"properties": tree{
			"specversion":     tree{"type": "string"},
			"id":              tree{"type": "string", "description": "Two messages with the same source and id are duplicates."},
			"source":          tree{"type": "string", "description": "The cluster and the tenant."},
			"endpoint":        tree{"type": "string", "description": "The endpoint name of the device. Percent signs and unprintable bytes are percent-encoded."},
			"type":            tree{"type": "string", "enum": []string{changeType}},
			"subject":         tree{"type": "string", "description": "The ID of the managed object."},
			"time":            tree{"type": "string", "format": "date-time"},
			"datacontenttype": tree{"type": "string"},
			"data":            data.reference(),
		},
	}}
}

// changeDataNames has the name of the schema of a change's data, by the noun in the change's type.
var changeDataNames = map[string]string{
	"values": "ReceivedValues", "measurement": "Measurement", "event": "Event", "alarm": "Alarm", "operation": "Operation",
	"device": "ManagedObject", "object": "ManagedObject", "relation": "RelationChange",
	"registration": "RegistrationStep", "bootstrap": "RegistrationStep", "checkin": "CheckIn",
	"test": "TestMessage", "unreadable": "UnreadableData",
}

func changeDataSchema(noun, verb string) *schema {
	switch {
	case noun == "gap":
		return schemaOf[feed.GapData]("ChangeGap", notes{"": "A time range in which a shard has lost changes."})
	case noun == "alarm" && verb == "deleted":
		return shared("AlarmDeletion")
	case verb == "deleted":
		return shared("Deletion")
	case changeDataNames[noun] == "":
		panic("admin: the changes of the kind " + noun + " have no schema")
	}
	return shared(changeDataNames[noun])
}

// webhooks describes the requests that the server sends to the webhook of a subscription, and adds their schemas to c.
func webhooks(c components) tree {
	change := c.use(changeEventSchema())
	header := func(name, description string) tree {
		return tree{"name": name, "in": "header", "required": true, "description": description, "schema": tree{"type": "string"}}
	}
	return tree{"change": tree{"post": tree{
		"operationId": "receiveChange",
		"summary":     "Receive the changes that a subscription forwards",
		"description": "The request is signed according to Standard Webhooks. If the target has the option format=data, the body has only the field data of the change.",
		"security":    []tree{},
		"parameters": []tree{
			header("webhook-id", "The ID of the message."),
			header("webhook-timestamp", "The time of this attempt, in seconds since 1970."),
			header("webhook-signature", "The signatures of the ID, the timestamp and the body."),
		},
		"requestBody": tree{"required": true, "content": tree{
			"application/cloudevents+json":       tree{"schema": change},
			"application/cloudevents-batch+json": tree{"schema": tree{"type": "array", "items": change}},
		}},
		"responses": tree{
			"2XX": tree{"description": "The receiver has accepted the changes."},
			"410": tree{"description": "The subscription is paused."},
			"4XX": tree{"description": "The statuses 400, 413 and 422 reject the message, which becomes a dead letter. After any other status, the request is repeated."},
		},
	}}}
}
