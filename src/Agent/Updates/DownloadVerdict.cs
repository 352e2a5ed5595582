using System.Buffers;
using System.Text.Json;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Agent.Proxmox.LenientJson;

namespace NannyOrleans.Agent.Updates;

/// <summary>The end of an update before its snapshot.</summary>
/// <param name="End">How its installation has ended.</param>
/// <param name="Document">The document of that installation; null when there is none.</param>
internal sealed record EndBeforeSnapshot(JobEnd End, byte[]? Document);

/// <summary>
/// Decides whether an update of packages ends with its download. In any doubt it goes on: it then has its snapshot, and the installation
/// decides.
/// </summary>
internal static class DownloadVerdict
{
    private const string PlanChanged = "What would be installed or removed has changed since the plan was approved; nothing was done.";
    private const int ExitCodeOfFailure = 100;

    /// <summary>Says how the update ends; null when snapshot and installation follow.</summary>
    /// <param name="update">The installation that was asked for.</param>
    /// <param name="end">How its dry run with the download has ended.</param>
    /// <param name="document">The output of that run. It comes out of a guest, which may say anything.</param>
    /// <param name="before">The probes before the update.</param>
    public static EndBeforeSnapshot? EarlyEnd(PatchJob update, JobEnd end, string document, IReadOnlyList<ProbeResult> before)
    {
        // An installation repairs half-installed packages. A command before may open the way to a repository, or add one.
        var isBroken = before.HasFailure(CheckType.Packages);
        var mayDiffer = isBroken || update.CommandBefore is not null;
        if (end.Outcome is not JobOutcome.Succeeded)
        {
            return AfterFailure(end, document, mayDiffer);
        }

        return mayDiffer ? null : StageResult.Read(document, root => AfterSuccess(update, end, root));
    }

    /// <summary>False for the document of a download that lists updates, and does not say that it has them.</summary>
    public static bool HasDownloaded(string document) =>
        StageResult.Read(document, root => IsSet(root, "fetched") || IsEmptyList(root, "packages") ? document : null) is not null;

    private static EndBeforeSnapshot? AfterFailure(JobEnd end, string document, bool mayDiffer)
    {
        var code = StageResult.Read(document, root => Property(root, "error") is { } error ? Text(error, "code") : null);
        if (end.Code is JobCode.ScriptFailed && (mayDiffer || MayNotStopInstallation(code)))
        {
            return null;
        }

        // The lists of an installation are read as what it has done.
        var failed = code is null ? null : StageResult.Read(document, root => AsInstallation(root, keepsLists: false, _ => { }));
        return new(end, failed);
    }

    // An installation repairs the first three, and needs less room than a download. "apt-failed" and its kin name no cause.
    private static bool MayNotStopInstallation(string? code) =>
        code is null or "dpkg-interrupted" or "broken-dependencies" or "database-damaged" or JobCode.NoSpace
        || code.EndsWith("-failed", StringComparison.Ordinal);

    private static EndBeforeSnapshot? AfterSuccess(PatchJob update, JobEnd end, JsonElement root)
    {
        var isPlan = Text(root, "mode") is "dry-run" && Property(root, "error") is null or { ValueKind: JsonValueKind.Null };
        if (!isPlan || IsSet(root, "needs_installation") || FingerprintOf(root) is not { } fingerprint)
        {
            return null;
        }

        if (update.Plan is not null && update.Plan != fingerprint)
        {
            var refused = end with
            {
                Outcome = JobOutcome.Failed,
                Code = JobCode.ScriptFailed,
                Detail = PlanChanged,
                ExitCode = ExitCodeOfFailure,
            };
            return new(refused, AsInstallation(root, keepsLists: true, WritePlanChanged));
        }

        if (update.CommandAfter is not null || !IsEmptyList(root, "packages") || !IsEmptyList(root, "removed"))
        {
            return null;
        }

        if (update.RestartServices is null)
        {
            return new(end, AsInstallation(root, keepsLists: true, _ => { }));
        }

        // The list is missing where the script can't tell what runs old code.
        return IsEmptyList(root, "services_restartable") ? new(end, AsInstallation(root, keepsLists: true, WriteNoReboot)) : null;
    }

    /// <summary>The fingerprint of a dry run's plan; null when any part of it can't be read.</summary>
    public static string? FingerprintOf(JsonElement root)
    {
        if (Property(root, "packages") is not { ValueKind: JsonValueKind.Array } packages
            || Property(root, "removed") is not { ValueKind: JsonValueKind.Array } removed)
        {
            return null;
        }

        var planned = new List<(string Name, string To)>();
        foreach (var package in packages.EnumerateArray())
        {
            if (Text(package, "name") is not { } name || Text(package, "to") is not { } version)
            {
                return null;
            }

            planned.Add((name, version));
        }

        var names = Texts(removed);
        return names.Count == removed.GetArrayLength() ? PlanFingerprint.Of(planned, names) : null;
    }

    private static bool IsEmptyList(JsonElement root, string name) =>
        Property(root, name) is { ValueKind: JsonValueKind.Array } list && list.GetArrayLength() is 0;

    // Values are copied as they are: with other escapes a long list of packages would outgrow what a report takes.
    private static byte[] AsInstallation(JsonElement root, bool keepsLists, Action<Utf8JsonWriter> writeMore)
    {
        var written = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(written))
        {
            writer.WriteStartObject();
            writer.WriteString("mode", "apply");
            foreach (var member in root.EnumerateObject())
            {
                var isOfDryRun = member.Name is "mode" or "fetched" or "download_bytes" or "services_restartable";
                var isPlan = member.Name is "packages" or "removed";
                if (!isOfDryRun && (keepsLists || !isPlan) && member.Value.ValueKind is not JsonValueKind.Null)
                {
                    writer.WritePropertyName(member.Name);
                    writer.WriteRawValue(member.Value.GetRawText(), skipInputValidation: true);
                }
            }

            writeMore(writer);
            writer.WriteEndObject();
        }

        return written.WrittenSpan.ToArray();
    }

    private static void WritePlanChanged(Utf8JsonWriter writer)
    {
        writer.WriteStartObject("error");
        writer.WriteString("code", "plan-changed");
        writer.WriteString("message", PlanChanged);
        writer.WriteEndObject();
    }

    private static void WriteNoReboot(Utf8JsonWriter writer)
    {
        writer.WriteStartArray("services_restarted");
        writer.WriteEndArray();
    }
}
