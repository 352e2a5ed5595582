using System.Text.RegularExpressions;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Schedules;

/// <summary>Reads the fields that schedules, groups and freezes have in common, and notes what is wrong with each.</summary>
internal static partial class SpecFields
{
    private const int MostListed = 256;

    /// <summary>Reads the name of a new thing, or checks that a body does not rename the one in the address.</summary>
    public static string ReadName(this Dictionary<string, string[]> errors, string? given, string? addressed)
    {
        var name = addressed ?? given?.Trim() ?? string.Empty;
        if (!Name().IsMatch(name))
        {
            errors["name"] = ["It must be 1 to 64 letters, digits, spaces and . _ - = : ( ), and begin with a letter or digit."];
        }
        else if (given is not null && given.Trim() != name)
        {
            errors["name"] = [$"A name can't be changed: send '{name}', or leave it out."];
        }

        return name;
    }

    public static void Check(this Dictionary<string, string[]> errors, string field, bool isRight, string cure)
    {
        if (!isRight)
        {
            errors[field] = [cure];
        }
    }

    public static string[] ReadTexts(this Dictionary<string, string[]> errors, string field, IReadOnlyList<string?>? texts)
    {
        if (texts?.Count > MostListed || texts?.Any(text => string.IsNullOrWhiteSpace(text) || text.Length > 128) is true)
        {
            errors[field] = [$"It must be a list of up to {MostListed} names of 1 to 128 characters."];
            return [];
        }

        return [.. (texts ?? []).Select(text => text!.Trim()).Distinct()];
    }

    public static string[] ReadKnown(
        this Dictionary<string, string[]> errors, string field, IReadOnlyList<string?>? texts, Func<string, bool> exists)
    {
        var names = errors.ReadTexts(field, texts);
        if (names.FirstOrDefault(name => !exists(name)) is { } unknown)
        {
            errors[field] = [$"There is no {field.TrimEnd('s')} '{unknown}'. Check its spelling, or create it first."];
        }

        return names;
    }

    public static string? ReadFilter(this Dictionary<string, string[]> errors, string? filter)
    {
        if (filter is null)
        {
            return null;
        }

        if (string.IsNullOrWhiteSpace(filter))
        {
            errors["filter"] = ["It is empty. Write a filter, or remove the field."];
        }
        else if (AgentFilter.Parse(filter).Problem is { } problem)
        {
            errors["filter"] = [InOneLine(problem)];
        }

        return filter.Trim();
    }

    /// <summary>Reads tags, pools and names; null when there is none.</summary>
    public static MachineChoice? ReadChoice(
        this Dictionary<string, string[]> errors, IReadOnlyList<string?>? tags, IReadOnlyList<string?>? pools,
        IReadOnlyList<string?>? names) =>
        MachineChoice.Of(errors.ReadTexts("tags", tags), errors.ReadTexts("pools", pools), errors.ReadTexts("names", names));

    public static int? ReadNumber(this Dictionary<string, string[]> errors, string field, int? number, int least, int most)
    {
        if (number < least || number > most)
        {
            errors[field] = [$"It must be a whole number from {least} to {most}."];
            return null;
        }

        return number;
    }

    /// <summary>Reads a time zone; the server's without one. The <paramref name="stored"/> one may stay, also EST.</summary>
    public static TimeZoneInfo ReadZone(this Dictionary<string, string[]> errors, string? name, TimeProvider clock, string? stored = null)
    {
        var servers = clock.LocalTimeZone.Id;
        var zone = name is null ? Zones.Find(servers, stored: servers) : Zones.Find(name, stored?.Trim());
        if (zone.Problem is { } problem)
        {
            errors["time_zone"] = [problem];
            return TimeZoneInfo.Utc;
        }

        return zone.Value;
    }

    /// <summary>Reads clusters by id or name. One that was forgotten since may stay.</summary>
    public static async Task<ClusterId[]> ReadClusters(
        this Dictionary<string, string[]> errors, IReadOnlyList<string?>? texts, IReadOnlyList<ClusterId>? before,
        ClusterScope clusterScope,
        IGrainFactory grains)
    {
        if (texts is null or [])
        {
            return [];
        }

        var ids = await grains.GetGrain<IFleetGrain>(0).Clusters();
        var named = await grains.ReadClusters(clusterScope);
        var clusters = new List<ClusterId>();
        foreach (var text in errors.ReadTexts("clusters", texts))
        {
            var byId = ids.Union(before ?? []).Where(id => id.Value == text && clusterScope.Sees(id));
            var byName = named.Where(cluster => cluster.Name == text).Select(cluster => cluster.Id);
            var meant = byId.Union(byName).ToArray();
            clusters.AddRange(meant);
            if (meant.Length is 0)
            {
                errors["clusters"] = [$"There is no cluster '{text}'."];
            }
            else if (meant.Length > 1)
            {
                errors["clusters"] = [$"'{text}' names several clusters; use an id."];
            }
        }

        return [.. clusters.Distinct()];
    }

    /// <summary>Reads the nodes of each cluster of a schedule whose options name nodes; none for any other schedule.</summary>
    public static async Task<IReadOnlyList<ClusterNodes>> NodesOf(this IGrainFactory grains, Schedule schedule)
    {
        if (schedule.Campaign is null or { Nodes: null, Canary: null })
        {
            return [];
        }

        var clusterScope = schedule.Clusters is [] ? ClusterScope.All : new(schedule.Clusters.ToHashSet());
        var topology = await grains.ReadTopology(clusterScope);
        return [.. topology.Clusters.Select(cluster => new ClusterNodes(cluster.Name, [.. cluster.Nodes.Select(node => node.Name)]))];
    }

    // The parser lists all fields for one that it does not know.
    private static string InOneLine(string problem)
    {
        if (UnknownField().Match(problem) is { Success: true } unknown)
        {
            return $"{unknown.Value}. A filter looks like tags=='web' or name~'db'.";
        }

        return problem;
    }

    [GeneratedRegex(@"\AUnknown field '[^']*'")]
    private static partial Regex UnknownField();

    [GeneratedRegex(@"\A[\p{L}\p{N}][\p{L}\p{M}\p{N} ._=:()-]{0,63}(?<! )\z")]
    private static partial Regex Name();
}
