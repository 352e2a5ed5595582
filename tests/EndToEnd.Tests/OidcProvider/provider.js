// provider.js PORT REDIRECT: npm's oidc-provider with its defaults, so names and groups are only in userinfo.
// Each sign-in that it asks for succeeds as "alice", and is printed.
import { createServer } from 'node:http';
import Provider from 'oidc-provider';

const [port, redirect] = process.argv.slice(2);
const provider = new Provider(`http://localhost:${port}`, {
  clients: [{ client_id: 'nanny', client_secret: 'a secret', redirect_uris: [redirect], token_endpoint_auth_method: 'client_secret_post' }],
  claims: { openid: ['sub'], profile: ['preferred_username'], groups: ['groups'] },
  features: { devInteractions: { enabled: false } },
  findAccount: (_, id) => ({ accountId: id, claims: () => ({ sub: id, preferred_username: 'alice', groups: ['/it/pve-admins'] }) }),
});

async function interact(request, response) {
  const { prompt, params } = await provider.interactionDetails(request, response);
  if (prompt.name === 'login') {
    console.log('signed in');
    return provider.interactionFinished(request, response, { login: { accountId: '4711' } });
  }

  const grant = new provider.Grant({ accountId: '4711', clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  return provider.interactionFinished(request, response, { consent: { grantId: await grant.save() } });
}

const serve = provider.callback();
createServer((request, response) => (request.url.startsWith('/interaction/') ? interact : serve)(request, response))
  .listen(port, '127.0.0.1', () => console.log('listening'));
