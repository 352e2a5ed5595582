using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace NannyOrleans.Api.Tests.Support;

/// <summary>A server that several tests use, with its callers.</summary>
public abstract class TestedServer
{
    public const string Password = "correct horse battery staple";

    private string dataDirectory = null!;
    private int people;

    internal Uri Url { get; private set; } = null!;

    internal DateTimeOffset Now => Anonymous.Line.Now;

    /// <summary>Calls with nobody's token.</summary>
    internal Caller Anonymous { get; private set; } = null!;

    /// <summary>Calls as the administrator.</summary>
    internal Caller Admin { get; private set; } = null!;

    /// <summary>Signs in as a new person with these roles, each everywhere (null) or for one cluster.</summary>
    internal async Task<Caller> SignIn(params (string Role, string? Cluster)[] roles) => (await SignInNamed(roles)).Caller;

    /// <summary>As <see cref="SignIn"/>, with the person's name.</summary>
    internal async Task<(Caller Caller, string Name)> SignInNamed(params (string Role, string? Cluster)[] roles)
    {
        var name = $"person-{Interlocked.Increment(ref people)}";
        var grants = roles.Select(one => new { role = one.Role, cluster = one.Cluster });
        var made = (await Admin.PostLikeCurl("/api/people", JsonSerializer.Serialize(new { user_name = name, roles = grants }))).Is(201);
        return (await Anonymous.SignIn(name, made.Text("password")), name);
    }

    /// <summary>A token like one that was given out, with another end, made with the server's own keys.</summary>
    internal string Forge(string token, TimeSpan ends)
    {
        var signing = ECDsa.Create(); // the handler keeps it
        signing.ImportFromPem(File.ReadAllText($"{dataDirectory}/token-signing.pem"));
        var encryption = new SymmetricSecurityKey(Convert.FromBase64String(File.ReadAllText($"{dataDirectory}/token-encryption.key")));
        var handler = new JsonWebTokenHandler { SetDefaultTimesOnTokenCreation = false };
        var inner = new JsonWebToken(handler.DecryptToken(handler.ReadJsonWebToken(token), new() { TokenDecryptionKey = encryption, ValidateLifetime = false }));
        var now = Now;
        return handler.CreateToken(new SecurityTokenDescriptor
        {
            Claims = inner.Claims.GroupBy(claim => claim.Type).Where(claim => claim.Key is not ("exp" or "iat" or "nbf"))
                .ToDictionary(claim => claim.Key, claim => claim.Count() is 1 ? (object)claim.Single().Value : claim.Select(one => one.Value).ToArray()),
            IssuedAt = (now + ends - TimeSpan.FromHours(1)).UtcDateTime,
            Expires = (now + ends).UtcDateTime,
            TokenType = "at+jwt",
            SigningCredentials = new(new ECDsaSecurityKey(signing), SecurityAlgorithms.EcdsaSha256),
            EncryptingCredentials = new(encryption, SecurityAlgorithms.Aes256KW, SecurityAlgorithms.Aes256CbcHmacSha512),
        });
    }

    /// <summary>Creates the callers, once the server has started.</summary>
    protected async Task Connect(Uri url, string data)
    {
        dataDirectory = data;
        Url = url;
        Anonymous = new(url);
        Admin = await Anonymous.SignIn("admin", Password);
    }
}
