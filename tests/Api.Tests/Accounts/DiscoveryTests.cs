using NannyOrleans.Api.Tests.Support;

namespace NannyOrleans.Api.Tests.Accounts;

/// <summary>What a client that is not ours learns of the server by itself: RFC 8414.</summary>
[NotQuick]
public sealed class DiscoveryTests(SharedServer shared)
{
    [Theory]
    [InlineData("/.well-known/oauth-authorization-server")]
    [InlineData("/.well-known/openid-configuration")]
    public async Task The_server_has_the_name_that_the_client_knows_it_by(string document)
    {
        var here = (await shared.Anonymous.Get(document)).Is(200);
        var own = shared.Server.Url.ToString().TrimEnd('/');
        Assert.Equal(own, here.Text("issuer")); // section 3.3: or a client must not use it
        Assert.Equal($"{own}/connect/token", here.Text("token_endpoint"));

        var outside = (await shared.Anonymous.Saying(("X-Forwarded-Proto", "https"), ("X-Forwarded-Host", "nanny.example.com"), ("X-Forwarded-Prefix", "/patches")).Get(document)).Is(200);
        Assert.Equal("https://nanny.example.com/patches", outside.Text("issuer"));
        Assert.Equal("https://nanny.example.com/patches/connect/token", outside.Text("token_endpoint"));
    }
}
