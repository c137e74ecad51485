// The firmware repository, as the platform's own applications make, list and delete it: tasks
// for platform.js.
'use strict';

const assert = require('node:assert/strict');
const { createHash, randomBytes } = require('node:crypto');
const { setTimeout: pause } = require('node:timers/promises');

module.exports = ({ client, refused }) => ({
  async 'keep a firmware repository'() {
    const { inventory, inventoryBinary } = client;
    const create = async (fields) => (await inventory.create({ type: 'c8y_Firmware', c8y_Global: {}, ...fields })).data;
    const find = async (__filter, __orderby, more) => (await inventory.listQuery({ __filter, __orderby }, { pageSize: 50, withTotalPages: true, ...more })).data;
    const ours = async (path) => (await client.core.fetch('/service/lwm2m-agent/firmware' + path)).json();

    const meter = await create({ name: 'meter', description: 'for water', c8y_Filter: { type: 'c8y_lwm2m' } });
    const others = [
      await create({ name: 'gateway', c8y_Filter: { type: 'linux' } }),
      await create({ name: 'any', c8y_Filter: { type: '' } }),
      await create({ name: 'old', version: '0.9', url: 'https://example.com/old.bin' }),
    ];
    async function addVersion(version, url, more) {
      const { data } = await inventory.childAdditionsCreate({ type: 'c8y_FirmwareBinary', c8y_Firmware: { version, url }, c8y_Global: {}, ...more }, meter);
      for (const made = Date.now(); Date.now() === made;) await pause(1); // creation times differ
      return data;
    }
    const image = randomBytes(200000);
    const { data: file } = await inventoryBinary.create(image, { fileName: 'meter.bin' });
    const first = await addVersion('1.0', file.self);
    await inventory.childAdditionsAdd(file, first);
    await addVersion('2.0', 'https://example.com/2.bin');
    await addVersion('1.0.1', 'https://example.com/patch.bin', { c8y_Patch: { dependency: '1.0' } });
    assert.equal(inventoryBinary.getIdFromUrl(file.self), file.id);

    const packages = async (more) => (await find({ type: 'c8y_Firmware', ...more }, [{ name: 1 }])).map((p) => p.name);
    assert.deepEqual(await packages(), ['any', 'gateway', 'meter', 'old']);
    assert.deepEqual(await packages({ __or: [{ name: '*wat*' }, { description: '*wat*' }] }), ['meter']);
    const fits = { __or: [{ 'c8y_Filter.type': 'c8y_lwm2m' }, { 'c8y_Filter.type': '' }, { __not: { __has: 'c8y_Filter.type' } }] };
    assert.deepEqual(await packages(fits), ['any', 'meter', 'old']);

    const versions = async (more) => (await find({ __bygroupid: meter.id, ...more }, [{ 'creationTime.date': -1 }])).map((v) => v.c8y_Firmware?.version);
    assert.deepEqual(await versions({ __not: { __has: 'c8y_Patch' } }), ['2.0', '1.0']);
    assert.deepEqual(await versions({ 'c8y_Patch.dependency': '1.0' }), ['1.0.1']);
    const [running] = await find({ type: 'c8y_FirmwareBinary', 'c8y_Firmware.version': '1.0', 'c8y_Firmware.url': file.self }, undefined, { withParents: true });
    assert.equal(running.additionParents.references[0].managedObject.id, meter.id);

    const fitting = (await ours('?deviceType=c8y_lwm2m')).packages.map((p) => [p.name, ...p.versions.map((v) => v.version)].join(' '));
    assert.deepEqual(fitting, ['any', 'meter 1.0.1 2.0 1.0', 'old 0.9']);
    const sha256 = createHash('sha256').update(image).digest('hex');
    assert.deepEqual((await ours('/' + meter.id)).versions[2].file, { id: file.id, size: image.length, sha256 });

    for (const p of [meter, ...others]) await inventory.delete(p, { forceCascade: true });
    await refused(404, inventory.detail(first));
    await refused(404, inventory.detail(file));
  },
});
