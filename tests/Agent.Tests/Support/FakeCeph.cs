namespace NannyOrleans.Agent.Tests.Support;

/// <summary>A <c>ceph</c> that answers from files, in the shapes of Ceph 18. Only pve1 has metadata servers.</summary>
internal static class FakeCeph
{
    public const string Daemons = """
        {"mon":{"pve1":["pve1"],"pve2":["pve2"],"pve3":["pve3"]},"osd":{"pve1.lab":[0,3],"pve2":[1]},"mds":{"pve1":["a","b"]},
        "mgr":{"pve1":["pve1"]}}
        """;

    public const string OsdMap = """
        {"epoch":7,"flags":"sortbitwise","pools":[{"pool_name":"vms","size":3,"min_size":2}],"osds":[
        {"osd":0,"up":1,"state":["exists","up"]},
        {"osd":1,"up":1,"state":["exists","up"]},
        {"osd":3,"up":1,"state":["exists","noout","up"]}],"crush_node_flags":{},"device_class_flags":{}}
        """;

    /// <summary>Installs it. A file <c>refuses-KIND</c> has the error with which that <c>ok-to-stop</c> refuses.</summary>
    public static void AddCeph(this LabHost host)
    {
        host.Write("ceph.calls", string.Empty);
        host.Write("node-ls", Daemons);
        host.Write("osd-dump", OsdMap);
        host.Write("mon-stat", """{"quorum":[{"rank":0,"name":"pve1"},{"rank":1,"name":"pve2"}]}""");
        host.Command("ceph", """
            echo "$*" >>$root/ceph.calls
            case $2 in
              ok-to-stop) [ -e $root/refuses-$1 ] || exit 0; cat $root/refuses-$1 >&2; grep -q EBUSY $root/refuses-$1 && exit 16; exit 11 ;;
              exists) [ -e $root/has-key ] || exit 2 ;;
              set-group|unset-group) ;;
              *) echo; cat $root/$1-$2 ;;
            esac
            """);
    }

    /// <summary>The calls that have this word, sorted: some are made side by side.</summary>
    public static string[] CephCalls(this LabHost host, string word) =>
        [.. host.Read("ceph.calls").Split('\n').Where(call => call.Contains(word, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];

    /// <summary>Changes a part of one of its answers.</summary>
    public static void ChangeCeph(this LabHost host, string answer, string part, string now) =>
        host.Write(answer, host.Read(answer).Replace(part, now, StringComparison.Ordinal));
}
