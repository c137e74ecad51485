// Runs the OpenID provider of the npm package oidc-provider for the tests of single sign-on. It
// prints its issuer, reads its clients as one line of JSON, prints "ready", and ends with its input.
// The package's own pages load a font from the Internet, so this file has plain ones.
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { createInterface } from "node:readline";
import { json, text } from "node:stream/consumers";
import Provider from "oidc-provider";

const server = createServer().listen(0, "127.0.0.1");
await once(server, "listening");
const issuer = "http://localhost:" + server.address().port; // another site than 127.0.0.1, for cookies
const input = createInterface({ input: process.stdin }).on("close", () => process.exit(0));
console.log(issuer);
const { clients, claimsInIDToken } = JSON.parse((await once(input, "line"))[0]);

const accounts = {}; // claims by subject; PUT /accounts changes them
const provider = new Provider(issuer, {
  clients,
  claims: { email: ["email", "email_verified"], profile: ["name", "preferred_username", "realm_access"], groups: ["groups"] },
  conformIdTokenClaims: !claimsInIDToken,
  cookies: { keys: ["only for tests"] },
  features: { devInteractions: { enabled: false }, rpInitiatedLogout: { enabled: false }, userinfo: { enabled: !claimsInIDToken } },
  findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, ...accounts[sub] }) }),
  jwks: { keys: [generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" })] },
  pkce: { required: () => true },
  renderError: (ctx, out) => { ctx.body = out; },
  ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
});

// interact asks for the account, and consents to all that the client wants.
async function interact(request, response) {
  const { prompt, params, session } = await provider.interactionDetails(request, response);
  if (prompt.name === "consent") {
    const grant = new provider.Grant({ accountId: session.accountId, clientId: params.client_id });
    grant.addOIDCScope(params.scope);
    return provider.interactionFinished(request, response, { consent: { grantId: await grant.save() } });
  }
  if (request.method === "GET") {
    response.setHeader("Content-Type", "text/html");
    return response.end(`<form method="post"><label>Account <input name="account"></label><button>Enter</button><button name="cancel">Cancel</button></form>`);
  }
  const form = new URLSearchParams(await text(request));
  const result = form.has("cancel") ? { error: "access_denied", error_description: "End-User aborted interaction" } : { login: { accountId: form.get("account") } };
  return provider.interactionFinished(request, response, result);
}

const serve = provider.callback();
server.on("request", async (request, response) => {
  if (request.url.startsWith("/interaction/")) return interact(request, response);
  if (request.url === "/accounts") Object.assign(accounts, await json(request));
  else if (request.url !== "/favicon.ico") return serve(request, response);
  response.end();
});
console.log("ready");
