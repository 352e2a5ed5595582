using System.CommandLine;
using NannyOrleans.Contracts.Settings;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;

namespace NannyOrleans.Ctl.Access;

/// <summary><c>nannyctl server</c></summary>
internal static class ServerCommand
{
    private static Column<Setting>[] Columns =>
        [new("setting", row => row.Name) { IsWhole = true }, new("value", row => row.Value) { Lines = 3 }];

    public static Command Build()
    {
        var command = NamedThings.Plain("server", "Show the server's version and settings.", async call =>
        {
            var server = await call.Get<ServerView>("api/server");
            var listing = Listing.For(call.Parsed);
            if (!listing.Write(server))
            {
                var rows = server.Document.Select(field => Answer.Of(new Setting(field.Key, Listing.Plain(field.Value))));
                listing.Write(Columns, [.. rows], null);
            }

            return null;
        });
        return NamedThings.With(command, Listing.Option);
    }

    private sealed record Setting(string Name, string? Value);
}
