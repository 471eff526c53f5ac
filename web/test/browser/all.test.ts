// All browser tests share one cluster and one browser, because starting them takes longer than most tests.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { accessibility } from './accessibility.ts';
import { accounts } from './accounts.ts';
import { administration } from './administration.ts';
import { audit, erasure, notice } from './audit.ts';
import { clocks } from './clocks.ts';
import { Cluster } from './cluster.ts';
import { contacts } from './contacts.ts';
import { faults } from './faults.ts';
import { files } from './files.ts';
import { firefox } from './firefox.ts';
import { guests } from './guests.ts';
import { hiddenTab } from './hidden-tab.ts';
import { input } from './input.ts';
import { linkPreviews } from './link-previews.ts';
import { load } from './load.ts';
import { lostResources } from './lost-resources.ts';
import { messaging } from './messaging.ts';
import { notifications } from './notifications.ts';
import { People } from './people.ts';
import { reviews } from './reviews.ts';
import { saved } from './saved.ts';
import { screenshots } from './screenshots.ts';
import { search } from './search.ts';
import { signIn } from './sign-in.ts';
import { sponsors } from './sponsors.ts';
import { threads } from './threads.ts';
import { touch } from './touch.ts';
import { webhooks } from './webhooks.ts';
import { webkit } from './webkit.ts';

let cluster: Cluster;
let people: People;
const world = () => ({ cluster, people });
/** Tests that can run in any order. Each file exports one function that declares its tests. */
const features = import.meta.glob<Record<string, (getWorld: typeof world) => void>>('./features/*.ts', { eager: true });

describe('in the browser', () => {
  before(async () => {
    cluster = await Cluster.start();
    people = await People.start(cluster);
  });
  after(async () => {
    await people?.browser.close();
    await cluster?.stop();
  });
  describe('with a healthy cluster', { concurrency: 2 }, () => {
    describe('background tests', { concurrency: 1 }, () => {
      firefox(world);
      webkit(world);
      lostResources(world);
      hiddenTab(world);
    });
    describe('foreground tests', { concurrency: 1 }, () => {
      screenshots(world);
      messaging(world);
      input(world);
      touch(world);
      clocks(world);
      notifications(world);
      threads(world);
      saved(world);
      files(world);
      search(world);
      accounts(world);
      signIn(world);
      accessibility(world);
      describe('feature tests', () => {
        for (const declare of Object.values(features).flatMap(Object.values)) declare(world);
      });
      load(world);
    });
  });
  describe('with process failures', () => faults(world));
  describe('policy and compliance', { concurrency: 1 }, () => {
    audit(world);
    erasure(world);
    contacts(world);
    administration(world);
    guests(world);
    reviews(world);
    webhooks(world);
    linkPreviews(world);
    notice(world);
    sponsors(world);
  });
  test('no page reported an error', () => assert.deepEqual(people.errors, []));
});
