// Follows alarms in every way that a node offers, for the test beside it: node streams.js BASE DEVICE
// GROUP, with the password in the environment. The device is a child device of GROUP. It tells "ready"
// once all have subscribed, then ["got", way, type] for each change. It ends with its input.
'use strict';

const assert = require('node:assert/strict');
const { BasicAuth, Client, Realtime } = require('@c8y/client');

const [base, device, group] = process.argv.slice(2);
const client = new Client(new BasicAuth({ tenant: 'management', user: 'admin', password: process.env.PLATFORM_PASSWORD }), base);
const tell = (...parts) => process.stdout.write(`${JSON.stringify(parts)}\n`);
console.log = console.info = console.error; // CometD logs there

// subscribe resolves when the server has confirmed a channel, over the transport that is meant.
function subscribe(realtime, transport, channel, callback) {
  return new Promise((resolve, reject) => {
    realtime.cometd.onListenerException = reject;
    realtime.cometd.addListener('/meta/subscribe', (m) => {
      if (m.subscription === channel) {
        assert.ok(m.successful, JSON.stringify(m));
        assert.equal(realtime.cometd.getTransport().getType(), transport);
        resolve();
      }
    });
    realtime.subscribe(channel, callback);
  });
}

async function post(path, body) {
  const headers = { 'content-type': 'application/json', accept: 'application/json' };
  const answer = await client.core.fetch(path, { method: 'POST', headers, body: JSON.stringify(body) });
  assert.ok(answer.ok, await answer.clone().text());
  return answer.json();
}

// consume resolves when the socket of a subscriber is open, and opens it again whenever it closes.
function consume(token) {
  return new Promise((resolve) => {
    const socket = new WebSocket(`${base.replace('http', 'ws')}/notification2/consumer/?token=${token}`);
    socket.onopen = resolve;
    socket.onmessage = ({ data }) => {
      const [ack, path, action, , body] = data.split('\n');
      assert.equal(path, `/management/alarms/${device}`);
      const alarm = JSON.parse(body);
      assert.deepEqual([alarm.wanted, alarm.unwanted], [{ a: 1 }, undefined]);
      if (action === 'CREATE') tell('got', 'notifications', alarm.type);
      socket.send(ack);
    };
    socket.onclose = socket.onerror = () => {
      socket.onclose = socket.onerror = null;
      setTimeout(() => consume(token).then(resolve), 200);
    };
  });
}

// follow resolves when an EventSource is open. It resumes by itself, unless it gets a status such as 503.
function follow(lastEventId) {
  const events = new EventSource(`${base}/service/lwm2m-agent/stream?kinds=alarms&device=${device}&lastEventId=${lastEventId}`);
  let last = lastEventId;
  events.onmessage = (e) => {
    last = e.lastEventId;
    tell('got', 'EventSource', JSON.parse(e.data).data.type);
  };
  events.onerror = () => events.readyState === EventSource.CLOSED && setTimeout(follow, 200, last);
  return new Promise((resolve) => { events.onopen = resolve; });
}

async function main() {
  const created = (way) => (m) => {
    if (m.data.realtimeAction === 'CREATE') tell('got', way, m.data.data.type);
  };
  await subscribe(client.realtime, 'long-polling', '/alarms/*', created('long-polling'));
  await subscribe(client.realtime, 'long-polling', `/alarmsWithChildren/${group}`, created('children'));
  await subscribe(new Realtime(client.core, '/notification/operations'), 'long-polling', `/${group}`, (m) => tell('got', 'agent', m.data.description));

  window.WebSocket = WebSocket; // as in a browser; CometD then prefers it
  await subscribe(new Realtime(client.core), 'websocket', `/alarms/${device}`, created('websocket'));

  await post('/notification2/subscriptions', {
    context: 'mo', source: { id: group }, subscription: 'test', subscriptionFilter: { apis: ['alarmsWithChildren'] }, fragmentsToCopy: ['wanted'],
  });
  await consume((await post('/notification2/token', { subscriber: 'script', subscription: 'test' })).token);

  await follow('');
  tell('ready');
}

process.stdin.on('end', () => process.exit(0)).resume();
main();
