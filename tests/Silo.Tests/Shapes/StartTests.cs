namespace NannyOrleans.Silo.Tests.Shapes;

/// <summary>What a person gets to see when a server can't start: one line with what to mend, and an exit code that is not 0.</summary>
[NotQuick]
public sealed class StartTests : IDisposable
{
    private readonly DataDirectory data = new();

    public static TheoryData<string, string, string, string> Wrong => Each(
        ("Port", "65536", "between 0 and 65535"),
        ("Port", "-1", "between 0 and 65535"),
        ("GatewayPort", "0", "between 1 and 65535"),
        ("GatewayPort", "many", "NANNY_Silo__GatewayPort: 'many'"),
        ("Embedded", "perhaps", "NANNY_Silo__Embedded: 'perhaps'"),
        ("DataDirectory", "", "DataDirectory"),
        ("DataDirectory", "/proc/nanny", "/proc/nanny can't be written"),
        ("DataDirectory", "/dev/null", "/dev/null can't be written"));

    public static TheoryData<string, string> Databases => new()
    {
        { "Api", "grains.db" },
        { "Api", "history.db" },
        { "Api", "accounts.db" },
    };

    public static TheoryData<string, string> DatabasesOfSilo => new()
    {
        { "Silo", "grains.db" },
        { "Silo", "history.db" },
    };

    public void Dispose() => data.Dispose();

    [Theory]
    [MemberData(nameof(Wrong))]
    public Task A_wrong_setting_is_named(string program, string name, string value, string named) =>
        EndsWith(named, Start(program, (name, value)));

    [Theory]
    [InlineData("Silo", "Telemetry__MetricsToken", "too-short", "MetricsToken: The value is not allowed. It needs 16 characters")]
    [InlineData("Api", "Telemetry__LogFormat", "xml", "NANNY_Telemetry__LogFormat: 'xml'")]
    [InlineData("Api", "Health__StopDelaySeconds", "301", "between 0 and 300")]
    [InlineData("Silo", "Health__StopDelaySeconds", "soon", "NANNY_Health__StopDelaySeconds: 'soon'")]
    public Task A_wrong_setting_of_another_section_is_named(string program, string name, string value, string named) =>
        EndsWith(named, Start(program, (name, value), section: string.Empty));

    [Theory]
    [Long]
    [InlineData("Api", "127.0.0.1:8090", "Write http://127.0.0.1:8090.")]
    [InlineData("Api", "http://locahost:8090", "would listen on all addresses")]
    [InlineData("Api", "http://192.0.2.1:8090", "This machine does not have that address.")]
    [InlineData("Silo", "http://192.0.2.1:8090", "This machine does not have that address.")]
    [InlineData("Silo", "https://127.0.0.1:8443", "A separate silo has no https:// address.")]
    public Task A_wrong_address_is_named(string program, string addresses, string named) =>
        EndsWith(named, Start(program, ("urls", addresses), section: string.Empty, InOwnNetwork()));

    [Theory]
    [Long]
    [InlineData("Api", "NANNY_Access_SeparationOfDuties", "NANNY_Access__SeparationOfDuties")]
    [InlineData("Silo", "NANNY_Health_StopDelaySeconds", "NANNY_Health__StopDelaySeconds")]
    public async Task A_comment_opens_no_port_and_only_the_mistyped_name_is_warned_of(string program, string typed, string meant)
    {
        string[] more = ["NANNY_urls=http://127.0.0.1:8090  # only local", $"{typed}=true", .. NamesOfTheApi().Select(name => $"{name}=")];
        await using var server = Start(program, before: [.. InOwnNetwork(), "env", .. more]);
        await server.Line("Application started");

        var listening = Assert.Single(server.Lines, line => line.Contains("Now listening on", StringComparison.Ordinal));
        Assert.EndsWith("http://127.0.0.1:8090", listening, StringComparison.Ordinal);
        var warning = Assert.Single(server.Lines, line => line.Contains("is not a setting", StringComparison.Ordinal));
        Assert.EndsWith($"Did you mean {meant}?", warning, StringComparison.Ordinal);

        // They may be empty. The API knows them, and a silo shares its file with the API.
        static string[] NamesOfTheApi() =>
        [
            "NANNY_Tls__CertificateFile", "NANNY_Tls__KeyFile", "NANNY_Api__TrustedProxies", "NANNY_Packages__Directory",
            "NANNY_Reports__Organisation", "NANNY_Oidc__Authority", "NANNY_Oidc__Roles__night", "NANNY_Oidc__ClientSecret",
            "NANNY_Tls__Names",
        ];
    }

    [Theory]
    [MemberData(nameof(Databases))]
    [MemberData(nameof(DatabasesOfSilo), Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_damaged_database_is_named(string program, string file)
    {
        await File.WriteAllTextAsync(data.PathOf(file), new string('x', 8192));
        await EndsWith($"{data.PathOf(file)} can't be used", Start(program));
    }

    [Theory]
    [InlineData("Api", "grains.db")]
    [InlineData("Api", "history.db", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("Api", "accounts.db", Traits = [TestSize.Trait, TestSize.Long])]
    [MemberData(nameof(DatabasesOfSilo), Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_read_only_database_is_named(string program, string file)
    {
        data.Tell(file, "PRAGMA journal_mode=WAL; CREATE TABLE something (id)");
        var path = data.PathOf(file);
        if (Environment.IsPrivilegedProcess)
        {
            // Root may write what has no write permission, but not where the mount has none.
            await EndsWith($"{path} can't be used", Start(program, before: ["unshare", "--mount", "sh", "-c", $"mount --bind '{path}' '{path}' && mount -o remount,bind,ro '{path}' && exec \"$@\"", "sh"]));
        }
        else
        {
            File.SetUnixFileMode(path, UnixFileMode.UserRead);
            await EndsWith($"{path} can't be used", Start(program));
        }
    }

    [Theory]
    [InlineData("Silo", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("Api")]
    public async Task Settings_beside_the_program_are_read_from_wherever_it_is_started(string program)
    {
        await using var server = Start(program);
        await server.Line("Application started");
        Assert.Equal(0, await server.Terminate());

        // appsettings.json turns these down; without it they are there.
        Assert.DoesNotContain("info: Orleans", server.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("info: Microsoft.EntityFrameworkCore", server.Log, StringComparison.Ordinal);
        Assert.True(File.GetUnixFileMode(data.Path).HasFlag(UnixFileMode.UserRead));
    }

    [Theory]
    [InlineData("Silo", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("Api")]
    public async Task A_second_server_on_the_same_data_directory_ends_at_once_and_the_first_goes_on(string second)
    {
        await using (var server = Start("Silo"))
        {
            await server.Line("Application started");
            await EndsWith($"{data.Path} can't be locked; another server uses it already?", Start(second));
            await server.Kill(); // nothing is left behind that would keep the next one out
        }

        await using var next = Start("Silo");
        await next.Line("Application started");
        Assert.Equal(0, await next.Terminate());
    }

    private static TheoryData<string, string, string, string> Each(params (string Name, string Value, string Named)[] rows)
    {
        var all = new TheoryData<string, string, string, string>();
        foreach (var row in rows)
        {
            // Both read this section with the same code.
            foreach (var program in TestSize.Of<string[]>(usual: ["Api"], whenLong: ["Api", "Silo"]))
            {
                all.Add(program, row.Name, row.Value, row.Named);
            }
        }

        return all;
    }

    // A server that misreads its address must not open a port of this machine.
    private static string[] InOwnNetwork()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "A network namespace needs root.");
        return ["unshare", "--net", "sh", "-c", "ip link set lo up && exec \"$@\"", "sh"];
    }

    private static async Task EndsWith(string named, RunningProgram started)
    {
        await using var server = started;
        Assert.Equal(1, await server.Exit());
        var line = Assert.Single(server.Lines);
        Assert.StartsWith("nanny-", line, StringComparison.Ordinal);
        Assert.Contains(named, line, StringComparison.Ordinal);
    }

    private RunningProgram Start(string program, (string Name, string Value)? setting = null, string section = "Silo__", params string[] before)
    {
        Dictionary<string, string> settings = new()
        {
            ["NANNY_Silo__DataDirectory"] = data.Path,
            ["NANNY_Silo__Port"] = "0",
            ["NANNY_Silo__GatewayPort"] = $"{Port.Free()}",
            ["NANNY_ADMIN_PASSWORD"] = "correct-horse-battery",
            ["ASPNETCORE_URLS"] = $"http://127.0.0.1:{Port.Free()}",
        };
        if (setting is { } wrong)
        {
            settings[$"NANNY_{section}{wrong.Name}"] = wrong.Value;
        }

        return new([.. before, BuiltProgram.Of(program)], settings);
    }
}
