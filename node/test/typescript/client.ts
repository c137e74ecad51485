// This program uses the types that openapi-typescript generates from the OpenAPI document. It has no casts.
// TestGeneratedTypeScriptClient checks and runs it. Arguments: the node's address, and the password of admin.
import { on, once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import createClient from "openapi-fetch";
import type { paths, webhooks } from "./api.d.ts";

type Change = webhooks["change"]["post"]["requestBody"]["content"]["application/cloudevents+json"];

const [baseUrl, password] = process.argv.slice(2);
const api = createClient<paths>({ baseUrl, headers: { Authorization: `Basic ${btoa(`management/admin:${password}`)}` } });

// Forward changes to a webhook in this program.
const receiver = createServer().listen(0, "127.0.0.1");
const deliveries = on(receiver, "request", { signal: AbortSignal.timeout(120_000) });
await once(receiver, "listening");
const address = receiver.address();
if (address === null || typeof address === "string") throw new Error("the webhook has no port");
const subscribed = await api.POST("/service/lwm2m-agent/subscriptions", {
  body: { name: "plant", kinds: ["measurements", "operations"], target: { type: "webhook", url: `http://127.0.0.1:${address.port}/` } },
});
if (subscribed.error) throw new Error(subscribed.error.message);

// Add a device. With an idempotency key, the request is safe to repeat.
async function addMeter() {
  const { data, error } = await api.POST("/service/lwm2m-agent/deviceRegistration", {
    params: { header: { "Idempotency-Key": "add-meter-1" } },
    body: { endpointId: "meter-1", securityMode: "NO_SEC", attributes: { customer: "C1" } },
  });
  if (error) throw new Error(error.message);
  return data;
}
const device = await addMeter();
console.log("added", device.endpointId, (await addMeter()).id === device.id);

// Store a measurement, and read it.
const hour = 3_600_000;
const now = Date.now();
const stored = await api.POST("/measurement/measurements", {
  body: { source: { id: device.id }, type: "heat", time: new Date(now).toISOString(), heat: { T: { value: 21.7, unit: "C" } } },
});
if (stored.error) throw new Error(stored.error.message);

const list = await api.GET("/measurement/measurements", { params: { query: { source: device.id, revert: true } } });
if (list.error) throw new Error(list.error.message);
for (const measurement of list.data.measurements) {
  console.log("listed", measurement.type, measurement.source.id === device.id);
}

const range = { dateFrom: new Date(now - hour).toISOString(), dateTo: new Date(now + hour).toISOString() };
const table = await api.GET("/measurement/measurements/series", { params: { query: { source: device.id, series: ["heat.T"], ...range } } });
if (table.error) throw new Error(table.error.message);
for (const [cell] of Object.values(table.data.values)) {
  console.log("measured", cell?.max.toFixed(2), table.data.series[0].unit);
}

// Send a command, which waits until the device connects.
const operation = await api.POST("/devicecontrol/operations", { body: { deviceId: device.id, c8y_Command: { text: "read /3/0" } } });
if (operation.error) throw new Error(operation.error.message);
console.log("queued", operation.data.status);

// Handle the forwarded changes by their type. A change can arrive twice, so the set removes duplicates.
function describe(change: Change): string {
  switch (change.type) {
    case "dormouse.measurement.created":
      return `measurement ${change.data.type} ${change.data.source.id === device.id}`;
    case "dormouse.operation.created":
      return `operation ${change.data.status.toLowerCase()} ${change.data.c8y_Command?.text}`;
    default:
      return change.type;
  }
}
const forwarded = new Set<string>();
for await (const [request, response] of deliveries) {
  forwarded.add(describe(JSON.parse(await text(request))));
  response.writeHead(204, { Connection: "close" }).end();
  if (forwarded.size === 2) break;
}
receiver.close();
for (const line of [...forwarded].toSorted()) console.log("forwarded", line);
