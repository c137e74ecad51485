// What people do with measurements, events and alarms by the platform's public client:
// tasks of platform.js.
'use strict';

const assert = require('node:assert/strict');
const { EventBinaryService } = require('@c8y/client');

const hour = 36e5;

module.exports = ({ client, refused, walk }) => {
  const thing = async (name) => (await client.inventory.create({ name, c8y_IsDevice: {} })).data;
  const at = (hours) => new Date(Math.floor(Date.now() / hour) * hour - hours * hour).toISOString();

  return {
    async 'measure'() {
      const kiln = await thing('=kiln');
      const source = { id: kiln.id };
      for (let i = 12; i > 0; i--) {
        const { data } = await client.measurement.create({ source, time: at(i), type: 'kiln', c8y_Heat: { T: { value: 100 + i, unit: 'C' }, 'T.max': { value: 2e3 } }, batch: 7 });
        assert.deepEqual([data.c8y_Heat.T, data.batch, data.time], [{ value: 100 + i, unit: 'C' }, 7, at(i)]);
      }
      const { data: alone } = await client.measurement.create({ sourceId: kiln.id, c8y_Power: { P: { value: 0.5 } } });
      assert.equal(alone.type, 'c8y_Measurement');
      assert.deepEqual((await client.measurement.detail(alone)).data, alone);

      const oldest = await client.measurement.list({ source: kiln.id, valueFragmentType: 'c8y_Heat', valueFragmentSeries: 'T', pageSize: 5, withTotalPages: true });
      assert.deepEqual([oldest.data.length, oldest.data[0].time, oldest.paging.totalPages], [5, at(12), 3]);
      assert.equal((await walk(oldest)).length, 12);
      const newest = await client.measurement.list({ source: kiln.id, dateFrom: '1970-01-01', revert: true, pageSize: 1 });
      assert.equal(newest.data[0].id, alone.id);

      const { data: series } = await client.measurement.listSeries({ source: kiln.id, dateFrom: at(4), dateTo: at(1), series: ['c8y_Heat.T'], revert: true });
      assert.deepEqual(series, {
        values: { [at(2)]: [{ min: 102, max: 102 }], [at(3)]: [{ min: 103, max: 103 }], [at(4)]: [{ min: 104, max: 104 }] },
        series: [{ type: 'c8y_Heat', name: 'T', unit: 'C' }], truncated: false,
      });
      const { data: days } = await client.measurement.listSeries({ source: kiln.id, dateFrom: at(48), dateTo: at(0), aggregationType: 'DAILY', series: ['c8y_Heat.T', 'c8y_Power.P'] });
      assert.equal(Math.max(...Object.values(days.values).map(([heat]) => heat.max)), 112);

      assert.deepEqual(await client.inventory.getMeasurementsAndSeries(kiln), [
        { fragment: 'c8y_Heat', series: 'T' }, { fragment: 'c8y_Heat', series: 'T.max' }, { fragment: 'c8y_Power', series: 'P' },
      ]);

      const file = async (accept, more) => client.measurement.getMeasurementsFile({ source: kiln.id, valueFragmentType: 'c8y_Heat', ...more }, { accept });
      const csv = (await (await file('text/csv')).text()).trimEnd().split('\r\n');
      assert.equal(csv[0], 'time,source,device_name,fragment.series,value,unit,endpoint,type,device_time');
      assert.equal(csv[1].split(',').slice(0, 7).join(), `${at(12)},${kiln.id},'=kiln,c8y_Heat.T,112,C,`);
      assert.equal(csv.length, 1 + 2 * 12); // all of it, though a list has five
      const part = await file('text/csv', { pageSize: 3 });
      assert.match(part.headers.get('link'), /currentPage=2.*rel="next"/);
      assert.equal((await part.text()).trimEnd().split('\r\n').length, 1 + 2 * 3);
      for (const accept of ['application/vnd.ms-excel', 'application/xlsx']) {
        assert.equal(Buffer.from(await (await file(accept)).arrayBuffer()).toString('latin1', 0, 2), 'PK');
      }
      assert.equal((await (await file('application/json-stream')).json()).measurements.length, 5);

      await client.measurement.delete(alone);
      await refused(404, client.measurement.detail(alone));
      await refused(422, client.measurement.create({ sourceId: '7', c8y_Power: { P: { value: 1 } } }));
    },

    async 'tell of events'() {
      const door = await thing('door');
      const event = { source: { id: door.id }, type: 'c8y_Door', text: 'open', time: at(2) };
      const { data: first } = await client.event.create({ ...event, by: 'Ann' });
      const { data: second } = await client.event.create({ ...event, time: at(1), text: 'shut' });
      assert.equal(first.source.name, 'door');
      assert.equal((await client.event.update({ ...first, by: 'Bob' })).data.by, 'Bob');
      const { data: all } = await client.event.list({ source: door.id, type: 'c8y_Door', withTotalElements: true });
      assert.deepEqual(all.map((e) => e.id), [second.id, first.id]);
      const found = await client.event.list({ source: door.id, fragmentType: 'by', fragmentValue: 'Bob' });
      assert.deepEqual(found.data.map((e) => e.id), [first.id]);

      const picture = Buffer.from(Array.from({ length: 200000 }, (_, i) => (i * 7919) >> 3));
      const files = new EventBinaryService(client.core);
      const { data: stored } = await files.upload(picture, first);
      assert.deepEqual([stored.source, stored.type], [first.id, 'application/octet-stream']);
      await refused(409, files.upload('another', first.id));
      assert.equal((await client.event.detail(first)).data.c8y_IsBinary.length, picture.length);
      assert.ok(Buffer.from(await (await files.download(first)).arrayBuffer()).equals(picture));
      await files.delete(first);
      await refused(404, files.download(first));
      await files.upload('another', first.id);

      await client.event.delete(first);
      await refused(404, files.download(first));
      await refused(404, client.event.detail(first));
    },

    async 'see to alarms'() {
      const boiler = await thing('boiler');
      const alarm = { source: { id: boiler.id }, type: 'c8y_Leak', text: 'It leaks', severity: 'MAJOR', time: at(3) };
      const { data: first } = await client.alarm.create(alarm);
      const { data: again } = await client.alarm.create({ ...alarm, time: at(2), severity: 'MINOR' });
      assert.deepEqual([again.id, again.count, again.severity, again.status, again.time, again.firstOccurrenceTime], [first.id, 2, 'MAJOR', 'ACTIVE', at(2), at(3)]);
      await client.alarm.create({ ...alarm, type: 'c8y_Heat', severity: 'CRITICAL' });
      const chosen = { source: boiler.id, severity: ['MAJOR', 'CRITICAL'], resolved: false };
      assert.equal((await client.alarm.count(chosen)).data, 2);
      assert.deepEqual((await client.alarm.list(chosen)).data.map((a) => a.type), ['c8y_Leak', 'c8y_Heat']);

      const counts = async () => (await client.inventory.detail(boiler)).data.c8y_ActiveAlarmsStatus;
      assert.deepEqual(await counts(), { critical: 1, major: 1, minor: 0, warning: 0 });
      const badges = await client.inventory.list({ query: '$filter=(c8y_ActiveAlarmsStatus.critical gt 0)' });
      assert.deepEqual(badges.data.map((m) => m.id), [boiler.id]);

      const { data: seen } = await client.alarm.update({ id: first.id, status: 'ACKNOWLEDGED' });
      assert.equal(seen.status, 'ACKNOWLEDGED');
      assert.ok((await client.alarm.updateBulk({ status: 'CLEARED' }, { source: boiler.id, resolved: false })).ok);
      assert.deepEqual((await client.alarm.list({ source: boiler.id, status: 'CLEARED,ACTIVE' })).data.map((a) => a.status), ['CLEARED', 'CLEARED']);
      assert.equal(await counts(), undefined);
      await refused(422, client.alarm.update({ id: first.id, type: 'other' }));

      await client.inventory.update({ id: boiler.id, c8y_RequiredAvailability: { responseInterval: -1 } });
      const { data: none } = await client.alarm.create(alarm);
      assert.match(none.self, /\/alarm\/alarms\/null$/);
      assert.equal((await client.alarm.count({ source: boiler.id, status: 'ACTIVE' })).data, 0);
    },
  };
};
