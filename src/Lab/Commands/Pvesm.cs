using NannyOrleans.Lab.Cluster;

namespace NannyOrleans.Lab.Commands;

/// <summary>`pvesm status`, `list` and `free`, for backups.</summary>
internal sealed class Pvesm(LabHost host)
{
    private readonly Backups backups = new(host);

    public Answer Run(string[] words) => words switch
    {
        ["status"] => Status(null),
        ["status", "--content", var content] => Status(content),
        ["list" or "free", var name, ..] when Storages.Refusal(Storages.ReadFile(host.EtcPve), name.Split(':')[0], host.Name) is { } no =>
            Answer.Dies(255, no),
        ["list", var storage, ..] => Table(
            "Volid Format Type Size VMID",
            backups.Content(storage, words.SkipWhile(one => one is not "--vmid").ElementAtOrDefault(1))
                .Select(row => $"{row["volid"]} {row["format"]} backup {row["size"]} {row["vmid"]}")),
        ["free", var volume] => Free(volume),
        _ => Answer.Dies(255, "nanny-lab: of `pvesm` only status, list and free are in this lab"),
    };

    private Answer Status(string? content) => Table(
        "Name Type Status Total Used Available",
        host.Status.StoragesOf(host.EtcPve, host.Name)
            .Where(one => content is null || one.Content.Split(',').Contains(content))
            .Select(one => one.Total is { } total
                ? $"{one.Id} {one.Type} active {total >> 10} {one.Used >> 10} {(total - one.Used) >> 10}"
                : $"{one.Id} {one.Type} inactive 0 0 0"));

    private Answer Free(string volume)
    {
        if (backups.IsProtected(volume)) { return new Answer.Ends(0, "", $"cannot remove protected volume '{volume}'\n"); }
        foreach (var ending in new[] { ".json", ".conf", "" }) { File.Delete(backups.FileOf(volume) + ending); }
        return Answer.Says($"Removed volume '{volume}'\n");
    }

    private static Answer Table(string head, IEnumerable<string> lines)
    {
        var rows = lines.Prepend(head).Select(line => line.Split(' ')).ToArray();
        return Answer.Says(string.Concat(
            rows.Select(row =>
                string.Join(' ', row.Select((cell, at) => cell.PadRight(rows.Max(one => one[at].Length)))).TrimEnd() + "\n")));
    }
}
