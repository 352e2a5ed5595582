using System.Text.Json;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Agent.Proxmox.LenientJson;

namespace NannyOrleans.Agent.Rehearsals;

/// <summary>What a rehearsal needs of a script's document. It comes out of a guest, which may say anything.</summary>
/// <param name="Changes">How many packages it installs or removes.</param>
/// <param name="IsFetched">True when all of them are downloaded.</param>
/// <param name="Blocker">The message of the first obstacle that blocks; null when none does.</param>
/// <param name="NewConfigFiles">New versions of configuration files that a person has changed.</param>
internal sealed record RehearsalPlan(int Changes, bool IsFetched, string? Blocker, IReadOnlyList<string> NewConfigFiles)
{
    private const int MostFiles = 200;

    /// <summary>Reads a document; null when it is none, or has no list of packages.</summary>
    public static RehearsalPlan? Of(string document)
    {
        try
        {
            return Read(document, "the script's document", Of);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Refuses a rehearsal before its plan, where the host's files are against a copy; null where they are not.</summary>
    public static Cause? RefusalOfHost(IReadOnlyList<Obstacle> obstacles)
    {
        if (obstacles.FirstOrDefault(obstacle => obstacle.Code is Obstacle.NoCopy) is not { } noCopy)
        {
            return null;
        }

        // The advice to go on without a rehearsal would be wrong.
        if (obstacles.FirstOrDefault(obstacle => obstacle.Blocks) is { } blocking)
        {
            return new(JobCode.UpgradeBlocked, blocking.Message);
        }

        return NoCopy(noCopy);
    }

    /// <summary>Says why no copy is made after a dry run that has succeeded; null when one is made, or nothing is pending.</summary>
    /// <param name="plan">Its document.</param>
    /// <param name="obstacles">What the host sees in the way.</param>
    public static Cause? Refusal(RehearsalPlan? plan, IReadOnlyList<Obstacle> obstacles)
    {
        if (plan is null)
        {
            return new(JobCode.ScriptFailed, "the script did not say what it would install, so nothing was tried");
        }

        if (plan is { Changes: 0, Blocker: null })
        {
            return null;
        }

        if ((obstacles.FirstOrDefault(obstacle => obstacle.Blocks)?.Message ?? plan.Blocker) is { } blocker)
        {
            return new(JobCode.UpgradeBlocked, blocker);
        }

        return plan.IsFetched ? null : new(JobCode.NoCopy, "the script has not downloaded the update, and a copy has no network");
    }

    /// <summary>The failure of a rehearsal for an obstacle of the copy.</summary>
    public static Cause NoCopy(Obstacle obstacle) => new(JobCode.NoCopy, $"{obstacle.Message} {obstacle.Cure}");

    private static RehearsalPlan Of(JsonElement root)
    {
        if (Property(root, "packages") is not { ValueKind: JsonValueKind.Array } packages)
        {
            throw new JsonException("it has no list of packages");
        }

        string? blocker = null;
        foreach (var obstacle in Items(Property(Property(root, "release"), "obstacles")))
        {
            if (IsSet(obstacle, "blocks"))
            {
                blocker ??= PlainText.Of(Text(obstacle, "message") ?? "something stands in the way of the upgrade", 600);
            }
        }

        var removed = Property(root, "removed") is { ValueKind: JsonValueKind.Array } list ? list.GetArrayLength() : 0;
        var files = Texts(Property(root, "new_config_files")).Take(MostFiles).Select(file => PlainText.Of(file, 300));
        var isFetched = Property(root, "fetched") is { ValueKind: JsonValueKind.True };
        return new(packages.GetArrayLength() + removed, isFetched, blocker, [.. files]);
    }
}
