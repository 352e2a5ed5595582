using NannyOrleans.Api.Tests.Support;

[assembly: AssemblyFixture(typeof(SharedServer))]

namespace NannyOrleans.Api.Tests.Support;

/// <summary>One server for most tests; each uses clusters, vmids and names of its own.</summary>
public sealed class SharedServer : TestedServer, IAsyncLifetime
{
    private readonly DataDirectory data = new();

    internal ServerProcess Server { get; private set; } = null!;

    /// <summary>The database of its accounts.</summary>
    internal string Accounts => data.PathOf("accounts.db");

    /// <summary>Where the server expects another provider of sign-ins; it asks there once somebody signs in so.</summary>
    internal Uri Provider { get; } = new($"http://127.0.0.1:{Port.Free()}/");

    /// <summary>Its OpenAPI document. The server builds it again for each request, which takes seconds.</summary>
    internal Answer Document { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        if (TestSize.IsQuick) // its tests are marked [NotQuick]
        {
            return;
        }

        // Many tests sign in here. With the real number of rounds, password hashes take a fifth of this server's processor time.
        var cheapHashes = $"{BuiltProgram.Repository}/tests/CheapHashes/{BuiltProgram.Output}NannyOrleans.CheapHashes.dll";
        var hooks = TestSize.Of<(string, string)[]>(usual: [("DOTNET_STARTUP_HOOKS", cheapHashes)], whenLong: []);
        Server = await ServerProcess.Start(data.Path, Password, more: [.. OtherProvider.Settings(Provider), .. hooks]);
        await Connect(Server.Url, data.Path);
        Document = (await Admin.Get("/openapi/v1.json")).Is(200);
        ApiDocument.Shared = new(Document.Body);
    }

    public async ValueTask DisposeAsync()
    {
        if (Server is not null)
        {
            await Server.DisposeAsync();
        }

        data.Dispose();
    }
}
