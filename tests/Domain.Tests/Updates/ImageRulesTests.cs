using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Updates;

public sealed class ImageRulesTests
{
    private static readonly PatchOrder Install = new(PatchMode.Apply, [], "admin") { Source = ComposeImages.Name };
    private static readonly PatchState Checked = new(Id(1), Noon, 0, false, null) { Applications = [] };
    private static readonly RunningImage[] Web = [new("nginx:1", "sha256:a")];

    [Fact]
    public void Without_a_list_the_script_makes_its_own_and_with_an_empty_one_it_installs_nothing()
    {
        Assert.Same(Install, ListedDigests.OfLastCheck(Install, null, []).Value);
        Assert.Same(Install, ListedDigests.OfLastCheck(Install, Checked with { Applied = true }, []).Value);
        Assert.Equal(["compose:*"], ListedDigests.OfLastCheck(Install, Checked, []).Value!.Exclusions);
    }

    [Fact]
    public void Named_images_get_their_listed_digests_and_no_others()
    {
        PendingUpdate[] pending = [Row("compose:shop/web"), Row("compose:shop/db")];
        var named = Install with { Packages = ["compose:shop/web", "compose:shop/unlisted"] };

        var narrowed = named.Narrow("shop", pending, Script with { Signer = ScriptSigner.Catalogue }).Value!;
        var order = ListedDigests.OfLastCheck(narrowed, Checked, pending).Value!;

        Assert.Equal(["compose:shop/web=sha256:b"], order.Versions);
        Assert.Equal(["compose:shop/web"], order.Only);
    }

    [Fact]
    public void A_manifest_counts_under_the_digest_of_its_own_bytes()
    {
        var id = new string('a', 64);
        var content = Encoding.UTF8.GetBytes($$"""{"config": {"digest": "sha256:{{id}}"} }""");
        object[] manifests =
        [
            new { image = "x", platform = "linux/amd64", content = "no base64" },
            7,
            new { image = "docker.io/library/nginx:1", platform = "linux/amd64", content, digest = new string('b', 64) },
        ];

        var read = ReportedManifests.Read(JsonSerializer.Serialize(new { manifests }));

        Assert.Equal([new("nginx", $"{Convert.ToHexStringLower(SHA256.HashData(content))}:config:{id}")], read);
    }

    [Fact]
    public void The_table_and_a_job_are_bounded_and_an_image_that_changes_often_crowds_out_no_other()
    {
        var many = Enumerable.Range(1, KnownManifests.MaxCount).Select(number => Known("nightly", number)).ToArray();
        var table = new KnownManifests().With(many).With([Known("nginx", 0)]).With([.. many[..200].Select(Later)]);

        var facts = table.For(["nightly:1", "nginx"]);

        Assert.Equal((KnownManifests.MaxCount, ManifestFact.MaxCount), (table.Facts.Count, facts.Count));
        Assert.Contains(Known("nginx", 0).Fact, facts);
        Assert.Empty(table.For(["redis"]));
        Assert.Same(table, table.With([Known("nginx", 0)]));

        static KnownManifest Known(string image, int number) => new(image, $"{number:x64}:config:{number:x64}");
        static KnownManifest Later(KnownManifest known) => known with { Fact = $"f{known.Fact[1..]}" };
    }

    [Fact]
    public void Checks_of_an_image_go_alone_until_one_has_needed_no_manifest()
    {
        var turns = new ImageTurns();

        Assert.True(turns.TryBegin(Id(1), Web, Noon));
        Assert.False(turns.TryBegin(Id(2), Web, Noon));
        Assert.True(turns.TryBegin(Id(9), [new("redis", null)], Noon));
        turns.End(Id(1), neededNothing: false, Noon);
        Assert.True(turns.TryBegin(Id(2), Web, Noon));
        Assert.False(turns.TryBegin(Id(3), Web, Noon));
        turns.End(Id(2), neededNothing: true, Noon);
        Assert.True(turns.TryBegin(Id(3), Web, Noon));
        Assert.True(turns.TryBegin(Id(4), Web, Noon));
    }

    [Fact]
    public void A_check_that_never_ends_holds_up_nobody_for_long()
    {
        var turns = new ImageTurns();
        turns.TryBegin(Id(1), Web, Noon);
        Assert.False(turns.TryBegin(Id(2), Web, Noon));

        Assert.True(turns.TryBegin(Id(3), Web, Noon + ImageTurns.LongestWait));
        Assert.True(turns.TryBegin(Id(2), Web, Noon + ImageTurns.LongestWait));
    }

    private static PendingUpdate Row(string name) =>
        new("id", "shop", Cluster, name, "sha256:a", "sha256:b", false, null, null, Noon, Noon);
}
