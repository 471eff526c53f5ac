import assert from 'node:assert/strict';
import { test } from 'node:test';
import { handleOf } from '../../src/model/person-name.ts';

test('an account that an import made for an address is never named by its subject', () => {
  const account = { issuer: 'mailto:', subject: 'ab'.repeat(16) };
  assert.equal(handleOf({ ...account, email: 'nia@example.com' }), 'nia@example.com');
  assert.equal(handleOf(account), '');
  assert.equal(handleOf({ issuer: 'https://id.example.com', subject: 'nia' }), 'nia');
});
