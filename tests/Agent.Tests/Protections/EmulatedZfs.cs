namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>Debian's own kernel with OpenZFS and sanoid under QEMU's software emulation. Its pools are on sparse files in memory.</summary>
public sealed class EmulatedZfs() : EmulatedSystem("zfs")
{
    /// <summary>A script for a host's <c>zfs</c>: it runs the machine's, and keeps its two outputs apart.</summary>
    public string ZfsCommand => $"""
        exec 9>{Folder}/turn && flock 9
        {Program} zfs "$@" '2>/tmp/errors'
        code=$?
        {Program} cat /tmp/errors >&2
        exit $code
        """;

    protected override string[] Hardware(string system) => ["-no-reboot", "-m", "1024"];

    protected override Task Prepare() => Run("zfs version");
}
