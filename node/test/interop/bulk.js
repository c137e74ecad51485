// Tasks of platform.js: bulk operations by the platform's client, for a device of another make.
'use strict';

const assert = require('node:assert/strict');
const { setTimeout: pause } = require('node:timers/promises');
const { OperationBulkGeneralStatus: General, OperationBulkStatus: Status } = require('@c8y/client');

module.exports = ({ client, refused, walk, device }) => {
  const bulk = client.operationBulk;
  const operationPrototype = { description: 'Maker', c8y_Command: { text: 'read /3/0/0' } };

  async function until(job, reached) {
    for (;; await pause(50)) {
      const { data } = await bulk.detail(job);
      const { all, ...others } = data.progress;
      assert.equal(all, Object.values(others).reduce((a, b) => a + b));
      if (reached(data)) return data;
    }
  }

  // answer ends the one PENDING operation of a job, as the agent of its device.
  async function answer(job, status) {
    const { data } = await client.operation.list({ bulkOperationId: job.id, status: 'PENDING' });
    assert.deepEqual(data.map((op) => [op.bulkOperationId, op.description]), [[job.id, 'Maker']]);
    await client.operation.update({ id: data[0].id, status });
  }

  return {
    async 'send an operation to a group, and again where it failed'() {
      const { data: group } = await client.inventory.create({ name: 'Bulk', type: 'c8y_DeviceGroup', c8y_IsDeviceGroup: {} });
      const { data: relay } = await client.inventory.childAssetsCreate({ name: 'Relay', c8y_IsDevice: {} }, group);
      await client.inventory.childAssetsAdd(device, group);
      const now = { startDate: new Date().toISOString(), creationRamp: 0.01, operationPrototype };
      const { data: job, res } = await bulk.create({ groupId: group.id, ...now });
      assert.equal(res.status, 201);
      await until(job, (b) => b.status === Status.COMPLETED && b.progress.successful === 1);
      const counted = await client.operation.list({ bulkOperationId: job.id, status: '', withTotalPages: true, pageSize: 1 });
      assert.equal(counted.paging.totalPages, 2);
      await answer(job, 'FAILED');
      await until(job, (b) => b.generalStatus === General.FAILED);

      await refused(422, bulk.create({ groupId: group.id, failedParentId: job.id, ...now }));
      const { data: retry } = await bulk.create({ failedParentId: job.id, ...now });
      await until(retry, (b) => b.status === Status.COMPLETED);
      await answer(retry, 'SUCCESSFUL');
      await until(retry, (b) => b.generalStatus === General.SUCCESSFUL && b.progress.all === 1);
      const ended = await walk(await bulk.list({ generalStatus: [General.FAILED, General.SUCCESSFUL], pageSize: 1 }));
      assert.deepEqual(ended.map((b) => b.id), [job.id, retry.id]);
      await client.inventory.delete(relay);
    },

    async 'schedule a bulk operation for a smart group, change it and cancel it'() {
      const { data: { name } } = await client.inventory.detail(device);
      const { data: group } = await client.inventory.create({
        name: 'Bulk operations group', type: 'c8y_DynamicGroup', c8y_IsDynamicGroup: { invisible: {} }, c8y_DeviceQueryString: `$filter=(name eq '${name}')`,
      });
      const { data: made } = await bulk.create({ groupId: group.id, startDate: '2100-01-01T00:00:00.000Z', creationRamp: 15, operationPrototype });
      const job = await until(made, (b) => b.progress.pending === 1);
      assert.deepEqual([job.status, job.generalStatus, job.startDate], [Status.ACTIVE, General.SCHEDULED, '2100-01-01T00:00:00.000Z']);
      const { data: changed } = await bulk.update({ ...job, creationRamp: 1.5, note: 'Faster' });
      assert.deepEqual([changed.id, changed.creationRamp, changed.note], [job.id, 1.5, 'Faster']);
      await bulk.delete(job);
      assert.deepEqual((await bulk.list({ dateFrom: '2099-01-01' })).data, []);
      const { data: [gone] } = await bulk.list({ dateFrom: '2099-01-01', withDeleted: true });
      assert.deepEqual([gone.status, gone.generalStatus], [Status.DELETED, General.CANCELED]);
      await refused(404, bulk.detail(job.id + 1));
    },
  };
};
