// Makes node/ui/web/static/outlines.json from countries-50m.json of the npm package world-atlas 2.0.2:
//
//   node outlines.mjs countries-50m.json > ../../ui/web/static/outlines.json
//
// The result has "land", the closed rings of all coasts, and "borders", the lines that two
// countries share. Each line is simplified, and written as an encoded polyline in hundredths of a
// degree. A line that crosses the antimeridian goes on beyond 180°, so that it is not drawn across
// the whole map.
import { readFileSync } from "node:fs";

const tolerance = 0.03; // degrees by which a simplified line may differ
const { arcs, objects, transform } = JSON.parse(readFileSync(process.argv[2], "utf8"));

// decodeArc returns the points of a TopoJSON arc as [lng, lat]. A negative index reverses the arc.
function decodeArc(index) {
  let x = 0, y = 0;
  const points = arcs[index < 0 ? ~index : index].map(([dx, dy]) => [x += dx, y += dy].map((v, i) => v * transform.scale[i] + transform.translate[i]));
  return index < 0 ? points.reverse() : points;
}

// unwrap removes the jumps of 360° from a line.
function unwrap(points) {
  let last = points[0][0];
  return points.map(([lng, lat]) => [last = lng + 360 * Math.round((last - lng) / 360), lat]);
}

// simplify is the algorithm of Douglas and Peucker.
function simplify(points) {
  const [ax, ay] = points[0], [bx, by] = points.at(-1), length = Math.hypot(bx - ax, by - ay);
  const distances = points.map(([x, y]) => length ? Math.abs((bx - ax) * (ay - y) - (ax - x) * (by - ay)) / length : Math.hypot(x - ax, y - ay));
  const far = distances.indexOf(Math.max(...distances));
  if (distances[far] <= tolerance) return [points[0], points.at(-1)];
  return [...simplify(points.slice(0, far + 1)).slice(0, -1), ...simplify(points.slice(far))];
}

// makeRing joins arcs. The coast of Antarctica goes round the Earth, so it is closed over the pole.
function makeRing(indexes) {
  const whole = unwrap(indexes.flatMap(decodeArc)), short = simplify(whole);
  const [first] = whole[0], [last] = whole.at(-1);
  if (Math.abs(last - first) > 180) return [...short, [last, -90], [first, -90]];
  return short.length > 3 ? short : whole; // a small island keeps its shape
}

// encode writes the steps of latitude and longitude, five bits to a character.
function encode(points) {
  let text = "";
  const last = [0, 0];
  for (const [lng, lat] of points) {
    [lat, lng].forEach((degrees, i) => {
      const step = Math.round(degrees * 100) - last[i];
      last[i] += step;
      let bits = step < 0 ? ~(step << 1) : step << 1;
      for (; bits >= 32; bits >>= 5) text += String.fromCharCode((32 | bits & 31) + 63);
      text += String.fromCharCode(bits + 63);
    });
  }
  return text;
}

const uses = new Map();
for (const index of objects.countries.geometries.flatMap((country) => country.arcs.flat(2))) {
  const arc = index < 0 ? ~index : index;
  uses.set(arc, (uses.get(arc) || 0) + 1);
}
const rings = objects.land.geometries.flatMap((land) => land.arcs.flat()).map(makeRing);
console.log(JSON.stringify({
  land: rings.filter((ring) => ring.some(([, lat]) => lat > -89)).map(encode), // the source has a ring round the pole itself
  borders: [...uses].filter(([, n]) => n > 1).map(([arc]) => encode(simplify(unwrap(decodeArc(arc))))),
}));
