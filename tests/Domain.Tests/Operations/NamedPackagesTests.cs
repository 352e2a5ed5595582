using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Operations;

public sealed class NamedPackagesTests
{
    private static readonly PatchOrder Order = new(PatchMode.Apply, ["mc"], "admin") { Packages = ["tls", "late"] };

    [Fact]
    public void Our_script_gets_the_names_as_exclusions_that_every_agent_accepts_however_many_other_updates_there_are()
    {
        var exclusions = JobExclusions.Of(Order.Narrow("web", Pending(["tls", .. Names(300)]), Script).Value!);
        Assert.Equal(["mc", "only::tls", "only::late"], exclusions);
        Assert.All(exclusions, exclusion => Assert.True(PackagePattern.IsValid(exclusion)));
        Assert.Equal(["tls", "late"], JobExclusions.NamedIn(exclusions));
    }

    [Fact]
    public void A_custom_script_gets_the_other_updates_of_the_last_check()
    {
        var custom = Script with { Signer = ScriptSigner.Custom };
        Assert.Equal(["mc", "db"], Order.Narrow("web", Pending("tls", "db"), custom).Value!.Exclusions);
    }

    [Fact]
    public void A_long_list_is_cut_to_what_the_machine_lacks() =>
        Assert.Equal(["lib7"], (Order with { Packages = Names(256) }).Narrow("web", Pending("lib7"), Script).Value!.Only);

    [Fact]
    public void A_name_that_cannot_be_sent_never_becomes_all_updates()
    {
        var name = new string('x', PackagePattern.MaxLength);
        Assert.Equal("too-many-exclusions", (Order with { Packages = [name] }).Narrow("web", Pending(name), Script).Refusal?.Code);
    }

    [Fact]
    public void A_persons_check_asks_the_repositories_for_what_the_last_check_does_not_list()
    {
        var check = new PatchOrder(PatchMode.DryRun, [], "admin") { Packages = ["late"], AskRepositories = true };
        Assert.Equal(["only::late"], JobExclusions.Of(check.Narrow("web", Pending("db"), Script).Value!));

        Assert.Equal("not-pending", Refused(check with { Mode = PatchMode.Apply }, Script));
        Assert.Equal("not-pending", Refused(check with { AskRepositories = false }, Script)); // as earlier clients expect
        Assert.Equal("not-pending", Refused(check with { Packages = Names(256) }, Script));
        Assert.Equal("not-pending", Refused(check, Script with { Signer = ScriptSigner.Custom }));

        static string? Refused(PatchOrder order, ScriptReference script) => order.Narrow("web", Pending("db"), script).Refusal?.Code;
    }

    [Fact]
    public void An_update_that_was_only_not_named_is_told_from_one_that_is_held_or_skipped()
    {
        HeldPackage[] held =
        [
            new("db", "excluded"), new("mc", "excluded"), new("late", "excluded"), new("vim:i386", "excluded"), new("php", "held-before"),
        ];
        var task = Operation() with
        {
            Exclusions = ["mc"],
            Only = ["tls", "late"],
            Exceptions = [new("1", ["vim"], null)],
            Findings = new(PatchMode.DryRun, [], [], held, [], [], false, [], null),
        };

        Assert.Equal(["db"], WantedUpdates.NotAskedFor(task));
        Assert.Null(WantedUpdates.NotAskedFor(task with { Only = null }));
        var pending = UpdateLedger.TakeList(new([], []), task, Noon).Pending;
        Assert.Equal(["db"], pending.Where(update => update.Held is null).Select(update => update.Package));
    }

    private static string[] Names(int count) => [.. Enumerable.Range(0, count).Select(number => $"lib{number}")];

    private static PendingUpdate[] Pending(params string[] names) =>
        [.. names.Select(name => new PendingUpdate("web", "web", Cluster, name, "1", "2", false, null, null, Noon, Noon))];
}
