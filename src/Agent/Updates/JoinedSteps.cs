using System.Buffers;
using System.Text.Json;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>
/// Makes one result of the steps of an update of packages or applications. A step that was rolled back while others stay is reported like
/// a revert of its packages, so that the server holds only those.
/// </summary>
/// <param name="ends">The steps, in their order.</param>
/// <param name="unreached">The steps that did not run.</param>
internal sealed class JoinedSteps(IReadOnlyList<ProjectEnd> ends, IReadOnlyList<ProjectPlan> unreached)
{
    private static readonly string[] ListsOfChanges = ["packages", "removed", "services_restarted", "warnings"];
    private static readonly string[] ListsOfAttempts = ["tried", "package_traits"];
    private static readonly string[] Rewritten = [.. ListsOfChanges, .. ListsOfAttempts, "failed", "held", "effect", "saved", "error"];

    private readonly ProjectEnd[] undone = [.. ends.Where(end => end.IsUndone)];

    /// <summary>Adds what was undone to the evidence of an update that has left its guest healthy.</summary>
    public Evidence AddRepairs(Evidence joined)
    {
        if (undone.Length is 0 || joined.Failed is [_, ..])
        {
            return joined;
        }

        string[] rolledBack = [.. undone.Where(end => end.Evidence.RolledBack).SelectMany(end => end.Project.Names)];
        var restarted = undone.SelectMany(end => end.Evidence.Repair?.Restarted ?? []).Distinct();
        string[] watched = [.. ends.SelectMany(end => end.Evidence.Watched ?? []).Distinct()];
        return joined with
        {
            Failed = [.. undone.SelectMany(end => end.Evidence.Failed!).Distinct().Take(Evidence.MaxProbes)],
            Repair = new([.. restarted], [.. undone.SelectMany(end => end.ListUndone())])
            {
                IsHealthy = true,
                RolledBack = rolledBack.Length is 0 ? null : rolledBack,
            },
            Watched = watched.Length is 0 ? null : watched,
        };
    }

    /// <summary>The document of the task; null when no script has written one.</summary>
    /// <param name="isRolledBack">True when nothing of the task is left, so that the document lists what it had installed.</param>
    public byte[]? Document(bool isRolledBack)
    {
        // The last step that is still installed describes the guest as it is now.
        ProjectEnd[] installed = [.. ends.Where(end => isRolledBack || !end.Evidence.RolledBack)];
        var last = installed.LastOrDefault(end => end.Member("packages") is not null)
            ?? ends.LastOrDefault(end => end.Document is not null);
        if (last is null)
        {
            return null;
        }

        var written = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(written))
        {
            writer.WriteStartObject();
            foreach (var member in LenientJson.Members(last.Document).Where(member => !Rewritten.Contains(member.Name)))
            {
                WriteMember(writer, member.Name, member.Value);
            }

            WriteLists(writer, installed, last);
            WriteResult(writer, installed, last);
            writer.WriteEndObject();
        }

        return written.WrittenSpan.ToArray();
    }

    // With other escapes, a long list of packages would outgrow what a report takes.
    private static void WriteMember(Utf8JsonWriter writer, string name, JsonElement? value)
    {
        if (value is { } present)
        {
            writer.WritePropertyName(name);
            writer.WriteRawValue(present.GetRawText(), skipInputValidation: true);
        }
    }

    private void WriteLists(Utf8JsonWriter writer, ProjectEnd[] installed, ProjectEnd last)
    {
        foreach (var list in ListsOfChanges.Where(list => ends.Any(end => end.Member(list) is not null)))
        {
            JoinedProjects.WriteList(writer, list, installed.SelectMany(end => end.List(list)));
        }

        foreach (var list in ListsOfAttempts.Where(list => ends.Any(end => end.Member(list) is not null)))
        {
            JoinedProjects.WriteList(writer, list, ends.SelectMany(end => end.List(list)));
        }

        var gone = ends.Except(installed).Concat(ends.Where(end => end.Document is null && end.Effect is not PatchEffect.Nothing));
        var failed = installed.SelectMany(end => LenientJson.Texts(end.Member("failed")));
        JoinedProjects.WriteTexts(writer, "failed", failed.Concat(gone.SelectMany(end => end.Project.Names)));

        // Each step has excluded the others, which is no hold of the owner's.
        var stepped = ends.Select(end => end.Project).Concat(unreached).SelectMany(step => step.Names).ToHashSet();
        JoinedProjects.WriteList(writer, "held", last.List("held").Where(held => !stepped.Contains(LenientJson.Text(held, "name") ?? "")));
    }

    private static void WriteResult(Utf8JsonWriter writer, ProjectEnd[] installed, ProjectEnd last)
    {
        ProjectEnd[] changed = [.. installed.Where(end => end.Effect is not PatchEffect.Nothing)];
        if (last.Member("effect") is not null)
        {
            WriteMember(writer, "effect", (changed.MaxBy(end => end.Effect) ?? last).Member("effect"));
        }

        // The steps share one record of previous versions, and each document describes all of it so far.
        if (changed.All(end => end.Member("saved") is not null || !end.List("packages").Any()))
        {
            WriteMember(writer, "saved", changed.Select(end => end.Member("saved")).LastOrDefault(saved => saved is not null));
        }

        WriteMember(writer, "error", installed.Select(end => end.Member("error")).FirstOrDefault(error => error is not null));
    }
}
