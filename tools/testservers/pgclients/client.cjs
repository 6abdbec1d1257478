// node-postgres reads the tables of tables.sql. The argument is the port.
const assert = require("node:assert/strict");
const { Client } = require("pg");

async function check(client) {
  const rows = async (text, ...values) => (await client.query(text, values)).rows;
  assert.deepEqual(await rows("SELECT value FROM totals WHERE k = $1", 1), [{ value: "1499500" }]);
  assert.deepEqual(await rows('SELECT name, flag, small, ratio, price, blob_, instant, list, nothing FROM "Kinds"'), [{
    name: "it's", flag: true, small: -2, ratio: 1.5, price: "-12.34", blob_: Buffer.from([0, 255]),
    instant: new Date(1772704800123), list: [1, 2], nothing: null,
  }]);
  assert.deepEqual(await rows("SELECT k FROM totals WHERE k = ANY($1) ORDER BY k", [2, null, 0]), [{ k: 0 }, { k: 2 }]);
  assert.deepEqual(await rows("SELECT value FROM totals WHERE k = ANY($1)", [1, 7]), [{ value: "1499500" }]);
  assert.deepEqual(await rows('SELECT count(*) FROM "Kinds" WHERE name = ANY($1)', ["it's", 'a,"b']), [{ count: "1" }]);
  assert.deepEqual(await rows("SELECT k FROM totals WHERE k = ANY($1)", []), []);
  await client.query("BEGIN ISOLATION LEVEL REPEATABLE READ");
  await client.query("DECLARE c CURSOR FOR SELECT k FROM totals WHERE k >= $1 ORDER BY k", [1]);
  assert.deepEqual(await rows("FETCH 5 FROM c"), [{ k: 1 }, { k: 2 }]);
  await client.query("COMMIT");
}

const client = new Client({ host: "127.0.0.1", port: process.argv[2], user: "weir", database: "postgres" });
client.connect().then(() => check(client)).finally(() => client.end());
