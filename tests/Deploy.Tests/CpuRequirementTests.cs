using System.Runtime.InteropServices;

namespace NannyOrleans.Deploy.Tests;

/// <summary>The packages' preinst. The C library can hide a CPU's features, as the CPU type kvm64 does.</summary>
public sealed class CpuRequirementTests
{
    [Theory]
    [InlineData("", "upgrade", 0)]
    [InlineData("-SSE4_2", "upgrade", 1)]
    [InlineData("-SSE4_2", "install", 1)]
    [InlineData("-SSE4_2", "abort-upgrade", 0)]
    public async Task A_package_is_not_unpacked_on_a_CPU_that_cannot_run_it(string hidden, string action, int expected)
    {
        Assert.SkipUnless(RuntimeInformation.OSArchitecture is Architecture.X64, "Only amd64 has this requirement.");

        var (code, output) = await Deployment.Run(
            "env", [$"GLIBC_TUNABLES=glibc.cpu.hwcaps={hidden}", "sh", Deployment.PathOf("debian/preinst.sh"), action]);

        Assert.Equal(expected, code);
        Assert.Equal(expected == 1, output.Contains("set the CPU type to x86-64-v2-AES", StringComparison.Ordinal));
    }
}
