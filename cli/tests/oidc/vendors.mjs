// Stand-ins for identity providers that can't be run here: node vendors.mjs VENDOR. Each has its vendor's defaults, by
// the source that is named beside it. It lets Zoe in without asking; its first line says its issuer, and the client's
// id and secret. It ends with its standard input.
import { createHash, generateKeyPairSync, randomUUID, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const [name, email] = ['Zoe Ott', 'zoe@example.com'];
const HOUR_S = 3600;

// `idToken` and `accessToken` are claims beside those that all have; an access token without any is opaque.
const VENDORS = {
  // Google, "OpenID Connect API Reference": profile and `hd` are in the ID token. It lists both ways to show the secret, and does not
  // decode Basic credentials (panva/oauth4webapi#165).
  google: {
    client: ['1234567890-abcdef.apps.googleusercontent.com', 'GOCSPX-a_b-c.d'],
    methods: ['client_secret_post', 'client_secret_basic'],
    decodesBasic: false,
    idToken: { name, email, email_verified: true, hd: 'example.com' },
    userinfo: { name, email, hd: 'example.com' },
  },
  // Microsoft, "ID token claims reference": `sub` differs by application and `oid` does not, and app roles are `roles`.
  // `iat` and `nbf` lie five minutes back (keycloakify/oidc-spa#162). The access token is Microsoft Graph's.
  entra: {
    client: ['7d4c1f0e-9b1a-4c56-8f3e-2a6b5c4d3e21', 'x1Y8Q~a.b_c-d'],
    methods: ['client_secret_post', 'private_key_jwt', 'client_secret_basic'],
    clockS: -300,
    lifeS: HOUR_S + 300,
    idToken: { name, preferred_username: email, oid: randomUUID(), roles: ['operator'], ver: '2.0' },
    accessToken: { iss: 'https://sts.windows.net/tenant/', aud: '00000003-0000-0000-c000-000000000000' },
    userinfo: { name, email },
  },
  // Okta, support article "Okta-Groups-or-Attribute-Missing-from-Id-Token": beside an access token the ID token is thin,
  // and the rest is at UserInfo.
  okta: {
    client: ['0oa1b2c3d4e5f6g7h8i9', 'aB3_dE-fG4hI5jK6'],
    methods: ['client_secret_basic'],
    idToken: { name, preferred_username: email },
    userinfo: { name, email, groups: ['Everyone', 'operator'] },
  },
  // Keycloak, `OIDCLoginProtocolFactory.initBuiltIns`: the mapper of realm roles writes into access tokens alone. It runs
  // on a machine of the company's, whose clock is ahead here (RFC 7519, 4.1.5).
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
const asked = new Map();
let accessToken;

function signed(claims) {
  const iat = Math.floor(Date.now() / 1000) + vendor.clockS;
  const all = { iss: issuer, sub, aud: vendor.client[0], iat, nbf: iat, exp: iat + vendor.lifeS, ...claims };
  const part = object => Buffer.from(JSON.stringify(object)).toString('base64url');
  const body = `${part({ alg: 'RS256', kid: 'test', typ: 'JWT' })}.${part(all)}`;
  return `${body}.${sign('sha256', Buffer.from(body), privateKey).toString('base64url')}`;
}

/** The id and secret that a request shows. */
function shown({ authorization }, form) {
  if (!authorization) {
    return vendor.methods.includes('client_secret_post') ? [form.get('client_id'), form.get('client_secret')] : [];
  }
  const pair = Buffer.from(authorization.slice('Basic '.length), 'base64').toString().split(':');
  return vendor.decodesBasic ? pair.map(decodeURIComponent) : pair;
}

function exchange(headers, form) {
  if (String(shown(headers, form)) !== String(vendor.client)) return [401, { error: 'invalid_client' }];
  const query = asked.get(form.get('code'));
  const challenge = createHash('sha256').update(form.get('code_verifier')).digest('base64url');
  if (challenge !== query?.get('code_challenge')) return [400, { error: 'invalid_grant' }];
  asked.delete(form.get('code'));
  accessToken = vendor.accessToken ? signed(vendor.accessToken) : randomUUID();
  const idToken = signed({ ...vendor.idToken, nonce: query.get('nonce') });
  return [200, { token_type: 'Bearer', access_token: accessToken, id_token: idToken }];
}

/** Status, body and headers of the answer. */
async function answer(request) {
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
      asked.set(back.get('code'), query);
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
  const [status, body, headers] = await answer(request);
  response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(body));
});
console.log(issuer, ...vendor.client);
process.stdin.resume().on('end', () => process.exit());
