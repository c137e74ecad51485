// What people do with the platform's public client, @c8y/client, for the test beside
// it: node platform.js BASE TENANT USER DEVICE ENDPOINT, with the password in the
// environment. It tells the names of the tasks below; each line of standard input is
// one that it then does, and tells what went wrong, null for nothing.
'use strict';

const assert = require('node:assert/strict');
const readline = require('node:readline');
const { Readable } = require('node:stream');
const { setTimeout: pause } = require('node:timers/promises');
const { BasicAuth, Client } = require('@c8y/client');

const [base, tenant, user, device, endpoint] = process.argv.slice(2);
const password = process.env.PLATFORM_PASSWORD;

// As Client.authenticate makes it, so that each task can fail by itself.
const client = as(user, password);

function as(name, secret) {
  const c = new Client(new BasicAuth({ tenant, user: name, password: secret }), base);
  c.core.tenant = tenant;
  return c;
}

// refused does what must not work, and is the answer: {res, data}.
async function refused(status, doing) {
  const fault = await doing.then(() => assert.fail('it worked'), (err) => err);
  assert.equal(fault.res?.status, status, explain(fault));
  return fault;
}

function explain(fault) {
  const whole = fault?.res ? `${fault.res.url}: ${fault.res.status} ${JSON.stringify(fault.data)}` : String(fault?.stack ?? fault);
  return whole.slice(0, 5000);
}

const names = (list) => list.map((one) => one.name);

// walk takes a list to its end by its paging, and is all that it has.
async function walk(page) {
  const all = [...page.data];
  while (page.paging.nextPage) {
    page = await page.paging.next();
    all.push(...page.data);
  }
  return all;
}

const tasks = {
  async 'log in'() {
    const c = await Client.authenticate({ tenant, user, password }, base);
    assert.equal(c.core.tenant, tenant);
    const { data } = await c.tenant.current();
    assert.equal(data.name, tenant);
    assert.equal(await c.tenant.currentTenantType(data), 'REGULAR');
  },

  async 'be refused'() {
    for (const wrong of [
      { tenant, user, password: password + '?' }, { tenant, user, password: '' },
      { tenant, user: 'nobody', password }, { tenant: 'nowhere', user, password },
    ]) {
      const { res } = await refused(401, Client.authenticate(wrong, base));
      assert.match(res.headers.get('www-authenticate'), /^XBasic /i);
    }
    await refused(401, as(user, 'wrong').inventory.list());
  },

  async 'know oneself'() {
    const { data: me } = await client.user.current();
    assert.equal(me.userName, user);
    assert.ok(client.user.hasRole(me, 'ROLE_INVENTORY_ADMIN'));
    assert.ok(!client.user.hasRole(me, 'ROLE_NONE'));
    const { data: all } = await client.user.currentWithEffectiveRoles();
    assert.ok(client.user.hasAllRoles(all, ['ROLE_INVENTORY_READ', 'ROLE_USER_MANAGEMENT_ADMIN']));
  },

  async 'keep users'() {
    const first = 'a long one for Ann', second = 'another one for Ann';
    const { data: ann } = await client.user.create({ userName: 'ann', password: first, email: 'ann@example.org' });
    assert.equal(ann.userName, 'ann');
    assert.equal(ann.password, undefined);
    assert.equal((await client.user.update({ ...ann, firstName: 'Ann' })).data.firstName, 'Ann');
    assert.equal((await client.user.detail('ann')).data.email, 'ann@example.org');
    const everybody = await walk(await client.user.list({ pageSize: 1 }));
    assert.deepEqual(everybody.map((u) => u.userName).sort(), [user, 'ann'].sort());

    const herself = await Client.authenticate({ tenant, user: 'ann', password: first }, base);
    await refused(403, herself.inventory.list()); // she has no group yet
    const groups = await walk(await client.userGroup.list({ pageSize: 2 }));
    const readers = groups.find((g) => g.name === 'reader');
    await client.userGroup.addUserToGroup(readers, ann);
    const { data: me } = await herself.user.current();
    assert.ok(herself.user.hasRole(me, 'ROLE_INVENTORY_READ'));
    assert.ok(herself.user.hasGlobalRoleInUser(me, readers.id));
    await herself.inventory.list();
    await refused(403, herself.inventory.create({ name: 'hers' }));
    await refused(403, herself.user.list());

    await herself.user.changeCurrentUserPassword(second, first);
    await refused(401, herself.user.current());
    assert.equal((await as('ann', second).user.current()).data.userName, 'ann');
    await client.user.delete('ann');
    await refused(401, as('ann', second).user.current());
  },

  async 'keep objects'() {
    const { data: made } = await client.inventory.create({ name: 'A "shelf" (left)', type: 'rack', c8y_Rows: { count: 3 } });
    assert.match(made.id, /^\d+$/);
    const { data: read } = await client.inventory.detail(made, { withParents: true });
    assert.deepEqual(read.c8y_Rows, { count: 3 });
    read.c8y_Rows.count = 4; // all else goes back as it came
    assert.equal((await client.inventory.update(read)).data.c8y_Rows.count, 4);
    await client.inventory.delete(made, { cascade: true });
    await refused(404, client.inventory.detail(made));
  },

  async 'list and query the inventory'() {
    for (let i = 0; i < 7; i++) await client.inventory.create({ name: `bin (${i})`, type: 'bin', c8y_Bin: { level: i } });
    const ordered = { __filter: { type: 'bin' }, __orderby: [{ name: -1 }] };
    const first = await client.inventory.listQuery(ordered, { pageSize: 3, withTotalPages: true });
    assert.equal(first.paging.totalPages, 3);
    const second = await first.paging.next();
    assert.deepEqual(names(second.data), ['bin (3)', 'bin (2)', 'bin (1)']);
    assert.deepEqual(names((await second.paging.prev()).data), names(first.data));
    assert.equal((await walk(first)).length, 7);

    const query = async (q) => names((await client.inventory.listQuery({ __filter: q, __orderby: [{ name: 1 }] })).data);
    assert.deepEqual(await query({ name: 'bin (4)' }), ['bin (4)']);
    assert.deepEqual(await query({ name: 'bin*', 'c8y_Bin.level': { __gt: 4 } }), ['bin (5)', 'bin (6)']);
    assert.deepEqual(await query({ __or: [{ 'c8y_Bin.level': 0 }, { name: { __in: ['bin (1)', "it's"] } }] }), ['bin (0)', 'bin (1)']);
    assert.deepEqual(await query({ __and: [{ __has: 'c8y_Bin' }, { __not: { 'c8y_Bin.level': { __le: 5 } } }] }), ['bin (6)']);
    assert.equal((await client.inventory.count({ type: 'bin' })).data, 7);
    assert.equal((await client.inventory.list({ fragmentType: 'c8y_Bin', pageSize: 100 })).data.length, 7);

    const devices = await client.inventory.listQueryDevices({ name: endpoint });
    assert.deepEqual(devices.data.map((m) => m.id), [device]);
    assert.deepEqual((await client.inventory.listQueryDevices({ type: 'bin' })).data, []);
  },

  async 'operate a device'() {
    const ended = async (text) => {
      let { data: operation } = await client.operation.create({ deviceId: device, description: text, c8y_Command: { text } });
      while (operation.status === 'PENDING' || operation.status === 'EXECUTING') {
        await pause(10);
        ({ data: operation } = await client.operation.detail(operation));
      }
      return operation;
    };
    const read = await ended('read /3/0/0');
    assert.equal(read.status, 'SUCCESSFUL', read.failureReason);
    assert.match(read.c8y_Command.result, /Muscardinus/);
    assert.deepEqual(read.dormouse_Results[0].values, { '/3/0/0': 'Muscardinus' });
    assert.equal((await ended('read /3/0/99')).status, 'FAILED');

    const today = new Date(Date.now() - 864e5).toISOString().slice(0, 10);
    const list = await client.operation.list({ deviceId: device, status: 'SUCCESSFUL', dateFrom: today });
    assert.deepEqual(list.data.map((o) => o.id), [read.id]);
  },

  async 'keep binaries'() {
    const bytes = Buffer.from(Array.from({ length: 300000 }, (_, i) => (i * 7919) >> 3));
    const uploads = [[bytes, 'image.bin'], [Readable.from([bytes.subarray(0, 99999), bytes.subarray(99999)]), 'stream.bin'], ['text', 'note.txt']];
    for (const [content, fileName] of uploads) {
      const { data: made } = await client.inventoryBinary.create(content, { fileName, c8y_Origin: 'here' });
      assert.equal(made.name, fileName);
      assert.equal(made.c8y_Origin, 'here');
      const loaded = await client.inventoryBinary.download(client.inventoryBinary.getIdFromUrl(made.self));
      const got = Buffer.from(await loaded.arrayBuffer());
      assert.ok(got.equals(content === 'text' ? Buffer.from(content) : bytes), `${fileName}: ${got.length} bytes`);
      assert.match(loaded.headers.get('content-disposition'), /^attachment/);
      assert.equal(loaded.headers.get('x-content-type-options'), 'nosniff');
    }
    const all = await walk(await client.inventoryBinary.list({ pageSize: 2 }));
    assert.deepEqual(names(all).sort(), ['image.bin', 'note.txt', 'stream.bin']);
    await client.inventoryBinary.delete(all[0]);
    await refused(404, client.inventoryBinary.download(all[0]));
  },

  async 'find by external IDs'() {
    const serial = { type: 'c8y_Serial', externalId: endpoint };
    assert.equal((await client.identity.detail(serial)).data.managedObject.id, device);
    const { data: has } = await client.identity.list(device);
    assert.deepEqual(has.map(({ type, externalId }) => ({ type, externalId })), [serial]);
    await refused(404, client.identity.detail({ type: 'c8y_Serial', externalId: 'nobody' }));
    await refused(409, client.identity.create({ ...serial, managedObject: { id: device } }));

    const given = { type: 'inventory', externalId: 'hall 7/shelf ä' }; // the client does not escape it
    const { data: made } = await client.identity.create({ ...given, managedObject: { id: device } });
    assert.equal(made.externalId, given.externalId);
    assert.equal((await client.identity.detail(given)).data.managedObject.id, device);
    assert.equal((await client.identity.list(device)).data.length, 2);
    await client.identity.delete(given);
    await refused(404, client.identity.detail(given));
  },

  async 'group assets'() {
    const { data: group } = await client.inventory.create({ name: 'site', type: 'c8y_DeviceGroup', c8y_IsDeviceGroup: {} });
    const { data: rack } = await client.inventory.create({ name: 'rack' });
    const { data: lamp } = await client.inventory.create({ name: 'lamp' });
    assert.equal((await client.inventory.childAssetsAdd(device, group)).data.id, device);
    const { data: added } = await client.inventory.childAssetsBulkAdd([rack, lamp], group);
    assert.deepEqual(added.map((m) => m.id), [rack.id, lamp.id]);
    const { data: room } = await client.inventory.childAssetsCreate({ name: 'room' }, group);

    const children = await walk(await client.inventory.childAssetsList(group, { pageSize: 3 }));
    assert.deepEqual(children.map((m) => m.id).sort(), [device, rack.id, lamp.id, room.id].sort());
    const { data: child } = await client.inventory.detail(device, { withParents: true });
    assert.deepEqual(child.assetParents.references.map((r) => r.managedObject.id), [group.id]);
    const below = await client.inventory.listQuery({ __bygroupid: group.id }, { pageSize: 10 });
    assert.equal(below.data.length, 4);

    await client.inventory.childAssetsRemove(rack, group);
    assert.equal((await client.inventory.childAssetsList(group, { pageSize: 10 })).data.length, 3);
    assert.equal((await client.inventory.detail(rack)).data.name, 'rack');
    const hierarchy = await client.inventory.listQuery({ __isinhierarchyof: group.id }, { pageSize: 10 });
    assert.equal(hierarchy.data.length, 4); // with the group itself
    await refused(409, client.inventory.childAssetsAdd(group, room));
  },

  async 'read the audit'() {
    const secret = 'a long one for Bob';
    await client.user.create({ userName: 'bob', password: secret });
    await client.user.delete('bob');
    const records = await walk(await client.audit.list({ pageSize: 100 }));
    const ofBob = records.filter((r) => JSON.stringify(r).includes('bob'));
    assert.equal(ofBob.length, 2, JSON.stringify(records));
    for (const r of ofBob) {
      assert.equal(r.type, 'User');
      assert.match(r.user, new RegExp(`${user}$`));
      assert.ok(Date.now() - Date.parse(r.time) < 600e3);
    }
    assert.deepEqual((await client.audit.detail(ofBob[0])).data, ofBob[0]);
    assert.ok(!JSON.stringify(records).includes(secret));
  },

  async 'keep settings of a user'() {
    const columns = { customProperties: { columns: ['name', 'status'], language: 'de' } };
    const secret = 'a long one for Cy';
    await client.user.create({ userName: 'cy', password: secret });
    const cy = as('cy', secret);
    assert.deepEqual((await cy.user.updateCurrent(columns)).data.customProperties, columns.customProperties);
    assert.deepEqual((await cy.user.current()).data.customProperties, columns.customProperties);
    const { data: read } = await client.user.detail('cy');
    assert.deepEqual((await client.user.update({ ...read, firstName: 'Cy' })).data.customProperties, columns.customProperties);
    const fault = await refused(422, client.user.update({ userName: 'cy', id: 'cy', newsletter: true }));
    assert.match(fault.data.message, /newsletter/);
    const found = await client.user.list({ username: 'C', groups: [1, 2] });
    assert.deepEqual(found.data, []);
    assert.deepEqual((await client.user.list({ username: 'C' })).data.map((u) => u.userName), ['cy']);
    await client.user.delete('cy');
  },

  async 'choose by lists and times'() {
    const made = [];
    for (const name of ['east', 'west', 'north']) made.push((await client.inventory.create({ name, type: 'wind' })).data);
    const ids = [made[0].id, made[2].id];
    for (const wanted of [ids, ids.join(',')]) {
      assert.deepEqual(names((await client.inventory.list({ ids: wanted })).data).sort(), ['east', 'north']);
    }
    const from = made[0].creationTime;
    for (const time of [from, from.slice(0, -1), from.slice(0, 10), from.replace('Z', '+00:00'), from.replace('T', ' ')]) {
      const { data } = await client.inventory.list({ query: `$filter=(type eq 'wind' and creationTime.date ge '${time}') $orderby=creationTime.date desc`, pageSize: 9999 });
      assert.equal(data.length, 3, time);
    }
    const fault = await refused(400, client.inventory.list({ query: "lastUpdated lt 'yesterday'" }));
    assert.match(fault.data.message, /yesterday/);
    assert.equal((await client.inventory.list({ query: `id eq '${device}' and lastUpdated le '2999-01-01'` })).data.length, 1);
    assert.ok((await client.event.list({ dateTo: '2999-01-01', pageSize: 1 })).data.length <= 1);
  },

  async 'speak for a device'() {
    const { data: relay } = await client.inventory.create({ name: 'relay', c8y_IsDevice: {} });
    const { data: wanted } = await client.operation.create({ deviceId: relay.id, c8y_Relay: { relayState: 'OPEN' } });
    assert.equal(wanted.dormouse_Waiting.reason, 'AGENT');
    assert.equal((await client.operation.list({ deviceId: relay.id, status: ['PENDING', 'EXECUTING'] })).data.length, 1);
    await client.operation.update({ id: wanted.id, status: 'EXECUTING' });
    const { data: done } = await client.operation.update({ id: wanted.id, status: 'SUCCESSFUL', c8y_Relay: { relayState: 'OPEN', turns: 1 } });
    assert.deepEqual([done.status, done.c8y_Relay.turns, done.dormouse_Waiting], ['SUCCESSFUL', 1, undefined]);
    await client.inventory.delete(relay);

    const { data: restart } = await client.operation.create({ deviceId: device, c8y_Restart: {}, description: 'Restart' });
    assert.equal(restart.c8y_Command.text, 'execute /3/0/4');
    const fault = await refused(422, client.operation.create({ deviceId: device, c8y_Relay: {} }));
    assert.match(fault.data.message, /c8y_Relay.*c8y_Restart/);
  },
};

Object.assign(tasks, require('./reported.js')({ client, refused, walk }));
Object.assign(tasks, require('./bulk.js')({ client, refused, walk, device }));
Object.assign(tasks, require('./repository.js')({ client, refused }));

function tell(...what) {
  process.stdout.write(JSON.stringify(what) + '\n');
}

tell('tasks', ...Object.keys(tasks));
readline.createInterface({ input: process.stdin })
  .on('line', (name) => tasks[name]().then(() => tell('done', null), (fault) => tell('done', explain(fault))))
  .on('close', () => process.exit(0));
