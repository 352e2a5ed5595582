using NannyOrleans.Agent.Configuration;

namespace NannyOrleans.Agent.Tests.Configuration;

public sealed class AgentConfigTests
{
    [Fact]
    public void Reads_the_guides_example()
    {
        var config = AgentConfig.Parse("config.yml", """
            api_url: https://nannyapi.example.com
            proxmox_mode: true
            guest_discovery_interval: 300  # Discover guests every 5 minutes
            metrics_interval: 30           # Report metrics every 30 seconds

            """);
        Assert.Equal([new Uri("https://nannyapi.example.com")], config.ApiUrls);
        Assert.Equal(new AgentConfig([], true, TimeSpan.FromSeconds(300), TimeSpan.FromSeconds(30)), config with { ApiUrls = [] });
    }

    [Fact]
    public void Needs_only_the_url()
    {
        var config = AgentConfig.Parse("c", "api_url: 'http://127.0.0.1:8090/'\n");
        Assert.Equal([new Uri("http://127.0.0.1:8090")], config.ApiUrls);
        Assert.Equal(new AgentConfig([], null, TimeSpan.FromSeconds(300), TimeSpan.FromSeconds(30)), config with { ApiUrls = [] });
    }

    [Theory]
    [InlineData("api_url: https://a, http://b:8090/x/\n")]
    [InlineData("api_url: https://a http://b:8090/x\n")]
    [InlineData("api_url: [https://a, http://b:8090/x]\n")]
    [InlineData("api_url:\n  - https://a\n  - http://b:8090/x/\n")]
    public void Takes_several_servers_of_one_installation(string text) =>
        Assert.Equal([new Uri("https://a"), new Uri("http://b:8090/x")], AgentConfig.Parse("c", text).ApiUrls);

    [Theory]
    [InlineData("proxmox_mode: True", true)]
    [InlineData("proxmox_mode: YES", true)]
    [InlineData("proxmox_mode: on", true)]
    [InlineData("proxmox_mode: \"true\"", true)]
    [InlineData("proxmox_mode: \u201Ctrue\u201D", true)] // a text program's quotes
    [InlineData("proxmox_mode: 1,", true)] // JSON's comma
    [InlineData("proxmox_mode:\ttrue  \r", true)]
    [InlineData("\tproxmox_mode:\u00A0true", true)] // no-break space
    [InlineData("   PROXMOX-MODE: true # says who", true)]
    [InlineData("proxmoxMode: No", false)]
    [InlineData("proxmox_mode: off", false)]
    [InlineData("```yaml\nproxmox_mode: true\n```", true)] // copied from a page
    [InlineData("proxmox_mode:true", true)]
    [InlineData("PROXMOX_MODE = true", true)]
    [InlineData("\u200Bproxmox_mode: true\u200B", true)]
    [InlineData("\u201Cproxmox_mode\u201D: true", true)]
    [InlineData("; old\r  proxmox_mode: false\r// older", false)]
    [InlineData("proxmox_mode: auto", null)]
    [InlineData("proxmox_mode:", null)]
    public void Takes_yes_and_no_as_people_type_them(string line, bool? expected)
    {
        foreach (var text in (string[])[$"api_url: https://x\n{line}\n", $"\uFEFF{line}\r\nAPI_URL: HTTPS://X/\r\n"])
        {
            var config = AgentConfig.Parse("c", text);
            Assert.Equal((expected, new Uri("https://x")), (config.ProxmoxMode, Assert.Single(config.ApiUrls)));
        }
    }

    [Theory]
    [InlineData("metrics_interval: 45", 45)]
    [InlineData("metrics_interval: 45s", 45)]
    [InlineData("metrics_interval: '45 sec'", 45)]
    [InlineData("metrics_interval: 45 Seconds", 45)]
    [InlineData("metrics_interval: 5m", 300)]
    [InlineData("metrics_interval: 1 min 30 s", 90)]
    [InlineData("metrics_interval: 1h", 3600)]
    [InlineData("metrics_interval: 1M30", 90)]
    [InlineData("metrics_interval: 0.5m", 30)]
    [InlineData("metrics_interval: 00:02:00", 120)]
    [InlineData("metrics_interval:", 30)]
    public void Takes_times_as_people_type_them(string line, int seconds) =>
        Assert.Equal(TimeSpan.FromSeconds(seconds), AgentConfig.Parse("c", $"api_url: https://x\n{line}\n").MetricsInterval);

    [Fact]
    public void Takes_a_file_in_another_encoding_and_a_list_below_tabs()
    {
        var path = Path.GetTempFileName();
        File.WriteAllText(path, "api_url:\r\n\t- https://a\r\n\t- https://b/\r\n", System.Text.Encoding.Unicode);
        Assert.Equal([new Uri("https://a"), new Uri("https://b")], AgentConfig.Load(path).ApiUrls);
        File.Delete(path);
    }

    [Theory]
    [InlineData("pct", ContainerProbe.Pct)]
    [InlineData("LXC_attach", ContainerProbe.LxcAttach)]
    [InlineData("lxc-attach", ContainerProbe.LxcAttach)]
    public void Containers_may_be_looked_into_through_pct(string text, object probe) =>
        Assert.Equal(probe, AgentConfig.Parse("c", $"api_url: https://x\ncontainer_probe: {text}\n").ContainerProbe);

    [Theory]
    [InlineData("", false)] // somebody else's scripts run here only where this host's own administrator says so
    [InlineData("custom_scripts: false\n", false)]
    [InlineData("custom_scripts: true\n", true)]
    [InlineData(";custom_scripts: true\n", false)]
    [InlineData("// custom_scripts: true\n", false)]
    [InlineData("\u00A0#custom_scripts: true\n", false)]
    [InlineData("# old:\u2028custom_scripts: true\n", false)]
    [InlineData("custom_scripts: no # yes\n", false)]
    [InlineData("custom_scripts: # true\n", false)]
    public void Custom_scripts_are_off_unless_switched_on(string line, bool on) =>
        Assert.Equal(on, AgentConfig.Parse("c", $"api_url: https://x\n{line}").CustomScripts);

    [Theory]
    [InlineData("", false, false)]
    [InlineData("custom_scripts: true\n", false, true)]
    [InlineData(";update_commands: true\n", false, false)]
    [InlineData("update_commands: true\n", true, false)]
    [InlineData("Update-Commands: yes\n", true, false)]
    public void Update_commands_have_a_switch_of_their_own(string line, bool commands, bool scripts)
    {
        var config = AgentConfig.Parse("c", $"api_url: https://x\n{line}");
        Assert.Equal((commands, scripts), (config.UpdateCommands, config.CustomScripts));
    }

    [Theory]
    [InlineData("", "c:1:1: api_url: is required, such as https://nanny.example.com")]
    [InlineData("proxmox_mode: true\n", "c:1:1: api_url: is required, such as https://nanny.example.com")]
    [InlineData("api_url: nanny.example.com\n", "c:1:10: api_url: 'nanny.example.com' does not begin with https:// or http://; write https://nanny.example.com, or http://nanny.example.com if it has no certificate")]
    [InlineData("api_url: nanny.example.com:8443/x\n", "c:1:10: api_url: 'nanny.example.com:8443/x' does not begin with https:// or http://; write https://nanny.example.com:8443/x, or http://nanny.example.com:8443/x if it has no certificate")]
    [InlineData("api_url: https//nanny\n", "c:1:10: api_url: 'https//nanny' is not a URL; write https://nanny")]
    [InlineData("api_url: http:/nanny:8090\n", "c:1:10: api_url: 'http:/nanny:8090' is not a URL; write http://nanny:8090")]
    [InlineData("api_url: https://me:secret@nanny\n", "c:1:10: api_url: 'https://me:secret@nanny' is not the http:// or https:// URL of a server, without query and user name; write it like https://nanny.example.com")]
    [InlineData("api_url: ftp://x\n", "c:1:10: api_url: 'ftp://x' is not the http:// or https:// URL of a server, without query and user name; write it like https://nanny.example.com")]
    [InlineData("api_url: https://x\napi_url: https://y\n", "c:2:1: api_url: is there twice")]
    [InlineData("api_url: https://x\nproxmox_mode: maybe\n", "c:2:15: proxmox_mode: 'maybe' is neither true nor false")]
    [InlineData("api_url: https://x\n\t proxmox_mode: maybe\n", "c:2:17: proxmox_mode: 'maybe' is neither true nor false")] // where it stands in the file
    [InlineData("api_url: https://x\n\nguest_discovery_interval: 5\n", "c:3:27: guest_discovery_interval: '5' is no time from 10 to 86400 seconds, such as 10 or 10s")]
    [InlineData("api_url: https://x\nmetrics_interval: 30 parsecs\n", "c:2:19: metrics_interval: '30 parsecs' is no time from 5 to 3600 seconds, such as 5 or 5s")]
    [InlineData("api_url: https://x\nmetrics_interval: 2h\n", "c:2:19: metrics_interval: '2h' is no time from 5 to 3600 seconds, such as 5 or 5s")]
    [InlineData("api_url: https://x\nmetrics_interval: 02:00\n", "c:2:19: metrics_interval: '02:00' is no time from 5 to 3600 seconds, such as 5 or 5s")]
    [InlineData(
        "api_url: https://x\napi_key: 1\n",
        "c:2:10: api_key: there is no such key; the keys are api_url, proxmox_mode, guest_discovery_interval, metrics_interval, "
            + "container_probe, custom_scripts, mail_without_server, update_commands, watch_only, boot_once")]
    [InlineData("api_url: https://x\nwatch_only: ture\n", "c:2:13: watch_only: 'ture' is neither true nor false")]
    [InlineData("api_url: https://x\nwatch_only: auto\n", "c:2:13: watch_only: 'auto' is neither true nor false")]
    [InlineData("api_url: https://x\nwatch_only: # true\n", "c:2:1: watch_only: '' is neither true nor false")]
    [InlineData("api_url: https://x\ncustom_scripts: some\n", "c:2:17: custom_scripts: 'some' is neither true nor false")]
    [InlineData("api_url: https://x\ncontainer_probe: lxc\n", "c:2:18: container_probe: 'lxc' is neither lxc-attach nor pct")]
    [InlineData("api_url: https://x, y\n", "c:1:10: api_url: 'y' does not begin with https:// or http://; write https://y, or http://y if it has no certificate")]
    [InlineData("api_url: https://x,https://x/\n", "c:1:10: api_url: 'https://x/' is there twice")]
    [InlineData("api_url: []\n", "c:1:10: api_url: '' is not the http:// or https:// URL of a server, without query and user name; write it like https://nanny.example.com")]
    [InlineData("api_url:\n  - https://x\n  - b: c\n", "c:2:3: api_url: must be a list of URLs")]
    [InlineData("api_url: {a: b}\n", "c:1:10: api_url: must be a single value")]
    [InlineData("metrics_interval: [30]\n", "c:1:19: metrics_interval: must be a single value")]
    [InlineData("- api_url\n", "c:1:1: expected lines of the form key: value")]
    [InlineData("api_url: https://x\n---\napi_url: https://y\n", "c:2:1: only one document is read; remove the line ---")]
    public void Says_what_is_wrong_and_where(string text, string message) =>
        Assert.Equal(message, Assert.Throws<ConfigException>(() => AgentConfig.Parse("c", text)).Message);

    [Theory]
    [InlineData("_custom_scripts: true")]
    [InlineData("-custom_scripts: true")]
    [InlineData("--custom_scripts: true")]
    [InlineData("\uFF03custom_scripts: true")] // the # of a Japanese keyboard
    [InlineData("'#custom_scripts': true")]
    [InlineData("<!-- custom_scripts: true")]
    [InlineData("/*\ncustom_scripts: true\n*/")]
    [InlineData("custom_scripts?: true")]
    [InlineData("custom_scripts: ! true")]
    [InlineData("custom_scripts: !not true")]
    [InlineData("custom_scripts: true false")]
    [InlineData("custom_scripts: false\nCustom-Scripts: true")]
    [InlineData("old:\n  custom_scripts: true")]
    [InlineData("custom_scripts: [true")]
    [InlineData("custom_scripts: \"\\ud800\"")]
    public void A_line_that_may_be_meant_as_off_gives_no_permission(string line) =>
        Assert.Throws<ConfigException>(() => AgentConfig.Parse("c", $"api_url: https://x\n{line}\n"));

    [Theory]
    [InlineData(1200)] // without a byte order mark
    [InlineData(1252)]
    public void Takes_a_file_that_names_no_encoding(int codePage)
    {
        const string Text = "# für uns\rapi_url:\u00A0\u201Chttps://a\u201D\r";
        var encoding = System.Text.CodePagesEncodingProvider.Instance.GetEncoding(codePage) ?? System.Text.Encoding.Unicode;
        var path = Path.GetTempFileName();
        File.WriteAllBytes(path, encoding.GetBytes(Text));
        Assert.Equal([new Uri("https://a")], AgentConfig.Load(path).ApiUrls);
        File.Delete(path);
    }

    [Fact]
    public void Says_where_the_YAML_itself_is_broken() =>
        Assert.StartsWith("c:2:", Assert.Throws<ConfigException>(() => AgentConfig.Parse("c", "api_url: https://x\nproxmox_mode: @true\n")).Message, StringComparison.Ordinal);

    [Fact]
    public void Says_everything_that_is_wrong_at_once() =>
        Assert.Equal(2, Assert.Throws<ConfigException>(() => AgentConfig.Parse("c", "api_url: x\nmetrics_interval: 1\n")).Message.Split('\n').Length);

    [Fact]
    public void Says_that_the_file_is_missing() =>
        Assert.StartsWith("/nowhere/config.yml: there is no such file", Assert.Throws<ConfigException>(() => AgentConfig.Load("/nowhere/config.yml")).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("http://nanny.example.com", true)]
    [InlineData("http://10.0.0.1:8090", true)]
    [InlineData("http://localhost:8090", false)]
    [InlineData("http://127.0.0.1:8090", false)]
    [InlineData("http://[::1]:8090", false)]
    [InlineData("https://nanny.example.com", false)]
    public void Warns_of_a_server_that_anybody_on_the_way_can_be(string url, bool warns) => Assert.Equal(warns, ServerUrl.Warning(new Uri(url)) is not null);
}
