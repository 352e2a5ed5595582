using System.ComponentModel;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace NannyOrleans.Bench.Patch;

/// <summary>Makes sockets in the network of a lab's container, which has no way out.</summary>
internal static partial class NetworkNamespace
{
    private const int Network = 0x40000000;

    /// <summary>A TCP socket in the network of a process. It stays there when this thread has left.</summary>
    public static Socket SocketIn(int pid)
    {
        using var own = File.OpenHandle("/proc/thread-self/ns/net");
        using var other = File.OpenHandle($"/proc/{pid}/ns/net");
        Enter(other);
        try
        {
            return new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        }
        finally
        {
            Enter(own);
        }
    }

    private static void Enter(SafeFileHandle network)
    {
        if (SetNamespace((int)network.DangerousGetHandle(), Network) is not 0)
        {
            throw new Win32Exception(Marshal.GetLastPInvokeError());
        }
    }

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static partial int SetNamespace(int descriptor, int kind);
}
