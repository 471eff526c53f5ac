// An identity provider for tests: oidc-provider with its defaults, so the profile is at UserInfo and not in the ID
// token (OpenID Connect Core, 5.4). Without a prompt, it signs in the user most recently set by GET /person?sub=…. GET
// /logout-token?sub=…&aud=…&more=… returns a signed logout token.
import { createServer } from 'node:http';
import { generateKeyPairSync, randomUUID, sign } from 'node:crypto';
import { once } from 'node:events';

const { Provider } = await import(process.argv[2]);
const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
const key = { ...privateKey.export({ format: 'jwk' }), kid: 'test', alg: 'RS256', use: 'sig' };

const server = createServer();
server.listen(0, '127.0.0.1');
await once(server, 'listening');
const issuer = `http://127.0.0.1:${server.address().port}`;

let person = 'zoe';
const provider = new Provider(issuer, {
  jwks: { keys: [key] },
  cookies: { keys: ['test'] },
  clients: [
    {
      client_id: 'hansard',
      client_secret: 'a secret+of/tests',
      redirect_uris: ['http://localhost/v1/sign-in/oidc/callback'],
      response_types: ['code'],
      grant_types: ['authorization_code'],
      // These settings put session ids into tokens. The tests deliver logout tokens to the router themselves.
      backchannel_logout_uri: 'https://localhost/v1/sign-in/oidc/logout',
      backchannel_logout_session_required: true,
    },
  ],
  pkce: { required: () => true },
  features: { devInteractions: { enabled: false }, backchannelLogout: { enabled: true } },
  claims: { openid: ['sub'], profile: ['name'], email: ['email', 'email_verified'] },
  findAccount: (_, id) => ({
    accountId: id,
    // The user `unverified-NAME` has entered the address of NAME.
    claims: () => ({
      sub: id,
      name: `${id} of the company`,
      email: `${id.replace('unverified-', '')}@example.com`,
      email_verified: !id.startsWith('unverified-'),
    }),
  }),
  interactions: { url: (_, interaction) => `/consent/${interaction.uid}` },
  loadExistingGrant: async ctx => {
    const grant = new ctx.oidc.provider.Grant({ clientId: ctx.oidc.client.clientId, accountId: ctx.oidc.session.accountId });
    grant.addOIDCScope('openid profile email');
    await grant.save();
    return grant;
  },
});
let session;
provider.on('authorization.success', ctx => (session = ctx.oidc.session.sidFor('hansard')));
// Each test router has a different port.
provider.Client.prototype.redirectUriAllowed = uri => uri.endsWith('/v1/sign-in/oidc/callback');

/**
 * Returns a back-channel logout token for the newest session. It has `sub` and `sid`, as in `backchannelLogout` in
 * oidc-provider's models/client.js and in Keycloak's `DefaultTokenManager.initLogoutToken`. `more` overrides claims.
 */
function logoutToken(sub, aud, more) {
  const now = Math.floor(Date.now() / 1000);
  const events = { 'http://schemas.openid.net/event/backchannel-logout': {} };
  const claims = { iss: issuer, sub, sid: session, aud, iat: now, exp: now + 120, jti: randomUUID(), events, ...more };
  const part = object => Buffer.from(JSON.stringify(object)).toString('base64url');
  const signed = `${part({ alg: 'RS256', kid: 'test', typ: 'logout+jwt' })}.${part(claims)}`;
  return `${signed}.${sign('sha256', Buffer.from(signed), privateKey).toString('base64url')}`;
}

const serve = provider.callback();
server.on('request', async (request, response) => {
  const url = new URL(request.url, issuer);
  if (url.pathname === '/person') {
    person = url.searchParams.get('sub');
    response.end();
  } else if (url.pathname === '/logout-token') {
    const more = JSON.parse(url.searchParams.get('more') ?? '{}');
    response.end(logoutToken(url.searchParams.get('sub'), url.searchParams.get('aud'), more));
  } else if (url.pathname.startsWith('/consent/')) {
    await provider.interactionFinished(request, response, { login: { accountId: person } });
  } else {
    serve(request, response);
  }
});
console.log(issuer);
process.stdin.resume();
process.stdin.on('end', () => process.exit());
