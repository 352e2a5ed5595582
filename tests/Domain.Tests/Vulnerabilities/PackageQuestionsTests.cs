using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Domain.Tests.Vulnerabilities;

public sealed class PackageQuestionsTests
{
    [Theory]
    [InlineData(" openssl ", " 3.5.4 ", "openssl", "3.5.4")]
    [InlineData("openssl<3.5.4", null, "openssl", "3.5.4")]
    [InlineData("libssl* < 3.0.17-1~deb12u3", "", "libssl*", "3.0.17-1~deb12u3")]
    [InlineData("libstdc++6", "<v1:12.2", "libstdc++6", "1:12.2")]
    [InlineData("NetworkManager", null, "NetworkManager", null)]
    public void A_search_is_read_as_people_type_it(string name, string? below, string package, string? version)
    {
        var errors = new Dictionary<string, string[]>();

        var query = PackageQuestions.Read(name, below, hasMachine: false, errors);

        Assert.Empty(errors);
        Assert.Equal((package, version), (query.Name, query.Below));
    }

    [Theory]
    [InlineData(null, null, false, "name")]
    [InlineData(null, "3.5.4", true, "name")]
    [InlineData("openssl 3.5.4", null, false, "name")]
    [InlineData("openssl<=3.5.4", null, false, "name")]
    [InlineData("openssl>3", null, false, "name")]
    [InlineData("openssl<", null, false, "name")]
    [InlineData("openssl<3", "4", false, "below")]
    [InlineData("openssl", "latest", false, "below")]
    [InlineData("openssl", "3.5.*", false, "below")]
    public void What_could_be_misread_names_its_field(string? name, string? below, bool hasMachine, string field)
    {
        var errors = new Dictionary<string, string[]>();

        PackageQuestions.Read(name, below, hasMachine, errors);

        Assert.Equal([field], errors.Keys);
    }

    [Fact]
    public void Answers_are_put_together_by_package_and_lower_versions_come_first()
    {
        var merged = PackageQuestions.Merge(
        [
            new([Found("3.0.11", "web"), Found("3.0.9", "shop")], [new(Machine("new"), "It was never checked.")]),
            new([Found("3.0.11", "db")], []),
        ]);

        var rows = merged.Found.Select(found => $"{found.Package.Version} {string.Join(' ', found.Machines.Select(one => one.Name))}");
        Assert.Equal(["3.0.9 shop", "3.0.11 db web"], rows);
        Assert.Equal(("new", 0), (Assert.Single(merged.Unknown).Machine.Name, merged.LeftOut));
    }

    [Fact]
    public void A_long_answer_is_cut_and_says_by_how_much()
    {
        var many = Found("1") with { Machines = [.. Enumerable.Repeat(Machine("web"), PackageQuestions.MostPairs - 1)] };

        var merged = PackageQuestions.Merge([new([many], []) { LeftOut = 5 }, new([Found("2", "a", "b"), Found("3", "c")], [])]);

        Assert.Equal((PackageQuestions.MostPairs, 2, 7), (merged.Found.Sum(found => found.Machines.Count), merged.Found.Count, merged.LeftOut));
    }

    private static MachineName Machine(string name) => new(name, name, Some.Cluster, IsHost: false);

    private static PackageAnswer Found(string version, params string[] machines) =>
        new(new("openssl", version, "openssl", version, PackageOrigin.Distribution), [.. machines.Select(Machine)]);
}
