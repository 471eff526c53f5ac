// Mocks of identity providers that cannot run here. Usage: node vendors.mjs VENDOR. Each mock follows its vendor's
// defaults, according to the source in its comment, and signs in Zoe without a prompt. The first line of output has the
// issuer, the client id and the client secret. The process exits when stdin closes.
import { createHash, generateKeyPairSync, randomUUID, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const [name, email] = ['Zoe Ott', 'zoe@example.com'];
const HOUR_S = 3600;

// `idToken` and `accessToken` list claims in addition to the standard ones. Without `accessToken`, that token is
// opaque.
const VENDORS = {
  // Google, "OpenID Connect API Reference": the profile and `hd` are in the ID token. Google lists both client secret
  // methods, and does not URL-decode Basic credentials (panva/oauth4webapi#165).
  google: {
    client: ['1234567890-abcdef.apps.googleusercontent.com', 'GOCSPX-a_b-c.d'],
    methods: ['client_secret_post', 'client_secret_basic'],
    decodesBasic: false,
    idToken: { name, email, email_verified: true, hd: 'example.com' },
    userinfo: { name, email, hd: 'example.com' },
  },
  // Microsoft, "ID token claims reference": `sub` differs by application and `oid` does not, and app roles are in
  // `roles`. `iat` and `nbf` are five minutes in the past (keycloakify/oidc-spa#162). The access token is for Microsoft
  // Graph.
  entra: {
    client: ['7d4c1f0e-9b1a-4c56-8f3e-2a6b5c4d3e21', 'x1Y8Q~a.b_c-d'],
    methods: ['client_secret_post', 'private_key_jwt', 'client_secret_basic'],
    clockS: -300,
    lifeS: HOUR_S + 300,
    idToken: { name, preferred_username: email, oid: randomUUID(), roles: ['operator'], ver: '2.0' },
    accessToken: { iss: 'https://sts.windows.net/tenant/', aud: '00000003-0000-0000-c000-000000000000' },
    userinfo: { name, email },
  },
  // Okta, support article "Okta-Groups-or-Attribute-Missing-from-Id-Token": an ID token that comes with an access token
  // has few claims, and the rest are at UserInfo.
  okta: {
    client: ['0oa1b2c3d4e5f6g7h8i9', 'aB3_dE-fG4hI5jK6'],
    methods: ['client_secret_basic'],
    idToken: { name, preferred_username: email },
    userinfo: { name, email, groups: ['Everyone', 'operator'] },
  },
  // Keycloak, `OIDCLoginProtocolFactory.initBuiltIns`: the realm roles mapper writes only to access tokens. Keycloak is
  // self-hosted, so this mock's clock is ahead (RFC 7519, 4.1.5).
  keycloak: {
    client: ['hansard', 'Zq8Lm2Xw9Rt4Yb7Nc1Vd5Kf3Hs6Jg0Pa'],
    methods: ['private_key_jwt', 'client_secret_basic', 'client_secret_post'],
    clockS: 30,
    lifeS: 300,
    idToken: { name, email, preferred_username: 'zoe', typ: 'ID', sid: randomUUID() },
    accessToken: { aud: 'account', typ: 'Bearer', realm_access: { roles: ['offline_access', 'operator'] } },
    userinfo: { name, email },
  },
};
const vendor = { decodesBasic: true, clockS: 0, lifeS: HOUR_S, ...VENDORS[process.argv[2]] };

const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
const server = createServer().listen(0, '127.0.0.1');
await once(server, 'listening');
const issuer = `http://127.0.0.1:${server.address().port}`;
const sub = randomUUID();
const authorizations = new Map();
let accessToken;

function signed(claims) {
  const iat = Math.floor(Date.now() / 1000) + vendor.clockS;
  const all = { iss: issuer, sub, aud: vendor.client[0], iat, nbf: iat, exp: iat + vendor.lifeS, ...claims };
  const part = object => Buffer.from(JSON.stringify(object)).toString('base64url');
  const body = `${part({ alg: 'RS256', kid: 'test', typ: 'JWT' })}.${part(all)}`;
  return `${body}.${sign('sha256', Buffer.from(body), privateKey).toString('base64url')}`;
}

function credentials({ authorization }, form) {
  if (!authorization) {
    return vendor.methods.includes('client_secret_post') ? [form.get('client_id'), form.get('client_secret')] : [];
  }
  const pair = Buffer.from(authorization.slice('Basic '.length), 'base64').toString().split(':');
  return vendor.decodesBasic ? pair.map(decodeURIComponent) : pair;
}

function exchange(headers, form) {
  if (String(credentials(headers, form)) !== String(vendor.client)) return [401, { error: 'invalid_client' }];
  const query = authorizations.get(form.get('code'));
  const challenge = createHash('sha256').update(form.get('code_verifier')).digest('base64url');
  if (challenge !== query?.get('code_challenge')) return [400, { error: 'invalid_grant' }];
  authorizations.delete(form.get('code'));
  accessToken = vendor.accessToken ? signed(vendor.accessToken) : randomUUID();
  const idToken = signed({ ...vendor.idToken, nonce: query.get('nonce') });
  return [200, { token_type: 'Bearer', access_token: accessToken, id_token: idToken }];
}

/** Returns the status, body and headers of the response. */
async function handle(request) {
  const { pathname, searchParams: query } = new URL(request.url, issuer);
  switch (pathname) {
    case '/.well-known/openid-configuration':
      return [
        200,
        {
          issuer,
          authorization_endpoint: `${issuer}/authorize`,
          token_endpoint: `${issuer}/token`,
          userinfo_endpoint: `${issuer}/userinfo`,
          jwks_uri: `${issuer}/keys`,
          token_endpoint_auth_methods_supported: vendor.methods,
        },
      ];
    case '/keys':
      return [200, { keys: [{ ...publicKey.export({ format: 'jwk' }), kid: 'test', use: 'sig' }] }];
    case '/authorize': {
      const back = new URLSearchParams({ code: randomUUID(), state: query.get('state') });
      authorizations.set(back.get('code'), query);
      return [302, {}, { location: `${query.get('redirect_uri')}?${back}` }];
    }
    case '/token':
      return exchange(request.headers, new URLSearchParams(await text(request)));
    case '/userinfo':
      return request.headers.authorization === `Bearer ${accessToken}` ? [200, { sub, ...vendor.userinfo }] : [401, {}];
    default:
      return [404, {}];
  }
}

server.on('request', async (request, response) => {
  const [status, body, headers] = await handle(request);
  response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(body));
});
console.log(issuer, ...vendor.client);
process.stdin.resume().on('end', () => process.exit());
