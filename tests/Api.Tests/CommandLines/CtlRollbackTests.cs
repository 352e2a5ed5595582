using System.Text.Json.Nodes;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Ctl;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Protections;
using NannyOrleans.Domain.Agents;
using Spectre.Console;

namespace NannyOrleans.Api.Tests.CommandLines;

/// <summary>What <c>nannyctl</c> writes of a rollback, and which guest it means after a restore.</summary>
public sealed class CtlRollbackTests
{
    private static readonly Answer<RestorePointView> Point = new(new()
    {
        ["name"] = "nanny-01M83HW1FS84TGPXTCYJ45S8G9",
        ["kind"] = "snapshot",
        ["at"] = "2026-11-23T12:00:00.1234567+00:00",
        ["undoes"] = new JsonArray([.. Enumerable.Range(1, 300).Select(number => (JsonNode)$"libshop{number} (1.0-1+deb13u1 -> 2.0-1)")]),
        ["warning"] = "The snapshot is 2 h old. web is stopped at once, and loses all that it has written since to /.",
    });

    [Fact]
    public void The_list_is_narrow_without_a_terminal_too_and_csv_has_all_packages()
    {
        var table = Written(OutputForm.Table);
        Assert.Contains("libshop1, libshop2 and 298 more", table);
        var time = Times.Exact(Point.Value.At, TimeForm.Minute); // its length depends on this machine's zone
        Assert.All(table.Split('\n'), line => Assert.InRange(line.Length, 0, 104 + time.Length));
        Assert.Contains("libshop300 (1.0-1+deb13u1 -> 2.0-1)", Written(OutputForm.Csv));
    }

    [Fact]
    public void The_question_has_short_lines_and_fits_a_screen()
    {
        var lines = RollbackCommand.Warning(Point.Value).ToArray();
        Assert.All(lines, line => Assert.InRange(line.Length, 1, 80));
        Assert.Equal(24, lines.Length);
        Assert.Contains("libshop20 (1.0-1+deb13u1 -> 2.0-1)", lines[^2]);
        Assert.Contains("and 280 more", lines[^1]);
    }

    [Theory]
    [InlineData(0, "files has no snapshot. --list shows what it has.")]
    [InlineData(1, "but a backup. To restore it: nannyctl rollback files --to local:backup/1.tar.zst")]
    [InlineData(2, "but 2 backups. Choose one from --list, and run: nannyctl rollback files --to NAME")]
    public void A_guest_with_only_backups_gets_the_command_that_restores_one(int count, string said)
    {
        var backups = Enumerable.Range(1, count)
            .Select(number => new Answer<RestorePointView>(new() { ["name"] = $"local:backup/{number}.tar.zst", ["kind"] = "backup" }));
        Assert.EndsWith(said, Assert.Throws<CtlFailure>(() => RollbackCommand.Choose("files", [.. backups], named: null)).Message);
    }

    [Theory]
    [InlineData("fil*", null, "lxc-105")]
    [InlineData("103", "lxc-103", "lxc-103")]
    public void A_spare_guest_is_meant_only_by_its_own_number(string typed, string? id, string meant)
    {
        var all = Machine.All(Ctl.Answer.ParseList<AgentRow>("""
            [{"id":"lxc-103","proxmox_role":"guest","name":"files","replaced_by":"105"},
             {"id":"lxc-105","proxmox_role":"guest","name":"files"}]
            """));
        Wanted[] wanted = [new(typed, id)];
        Assert.Equal(meant, Assert.Single(Selection.Of(Selection.WithoutSpares(all, wanted), wanted, [], null)).Id);
    }

    private static string Written(OutputForm form)
    {
        using var output = new StringWriter();
        var console = AnsiConsole.Create(new() { Ansi = AnsiSupport.No, Out = new AnsiConsoleOutput(output) });
        console.Profile.Width = 10_000;
        new Listing(console, form, null).Write(RollbackCommand.Columns, [Point], null);
        return output.ToString();
    }
}
