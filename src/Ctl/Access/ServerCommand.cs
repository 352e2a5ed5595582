using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;

namespace NannyOrleans.Ctl.Access;

/// <summary><c>nannyctl server</c></summary>
internal static class ServerCommand
{
    private static readonly Column[] Columns = [Column.Of("setting") with { IsWhole = true }, Column.Of("value") with { Lines = 3 }];

    public static Command Build()
    {
        var command = NamedThings.Plain("server", "Show the server's version and settings.", async call =>
        {
            var server = await call.Get<JsonObject>("api/server");
            var listing = Listing.For(call.Parsed);
            if (!listing.Write(server))
            {
                var rows = server.Select(field => new JsonObject { ["setting"] = field.Key, ["value"] = field.Value?.DeepClone() });
                listing.Write(Columns, [.. rows], null);
            }

            return null;
        });
        return NamedThings.With(command, Listing.Option);
    }
}
