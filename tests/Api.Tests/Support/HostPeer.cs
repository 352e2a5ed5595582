using System.Collections.Concurrent;
using System.Text.Json.Serialization.Metadata;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Metrics;

namespace NannyOrleans.Api.Tests.Support;

/// <summary>Speaks the agent's side of the protocol and does nothing by itself.</summary>
internal sealed class HostPeer : IAsyncDisposable
{
    public static readonly byte[] MembershipKey = Membership.KeyOf("the key of a lab"u8);

    private readonly ConcurrentDictionary<string, Vmid> guests = [];
    private HubConnection? connection;
    private JobInbox jobs = new();
    private Channel<Discover> asked = Channel.CreateUnbounded<Discover>();
    private Channel<CancelJob> cancels = Channel.CreateUnbounded<CancelJob>();
    private TaskCompletionSource closed = new();

    public HostPeer(ClusterId cluster, NodeName node, string clusterName, Answer tokens)
    {
        Cluster = cluster;
        Node = node;
        ClusterName = clusterName;
        Id = AgentId.Parse(tokens.Text(Registration.AgentId));
        AccessToken = tokens.Text("access_token");
        RefreshToken = tokens.Text("refresh_token");
    }

    public ClusterId Cluster { get; }

    public NodeName Node { get; }

    public string ClusterName { get; }

    public AgentId Id { get; }

    public string AccessToken { get; }

    public string RefreshToken { get; }

    /// <summary>Ends when the server has cut the connection.</summary>
    public Task Closed => closed.Task;

    /// <summary>The server's time, which is the host's too.</summary>
    public DateTimeOffset Now => Line.Now;

    /// <summary>How often a job has arrived again on this connection, before it was reported.</summary>
    public int Repeats => jobs.Repeats;

    private ServerLine Line { get; set; } = ServerLine.Sockets;

    /// <summary>The device flow to its end, approved by a person's token.</summary>
    public static async Task<HostPeer> Register(Caller admin, ClusterId cluster, string node = "pve1", string? clusterName = null)
    {
        clusterName ??= $"lab-{cluster.Value[^8..]}"; // of hundreds on one server no two alike
        var host = admin.With(null);
        var code = (await AskForCode(host, cluster.Value, node, node, clusterName)).Is(200);
        (await admin.PostForm("/device", ("user_code", code.Text("user_code")), ("decision", "approve"))).Is(302);
        return new(cluster, NodeName.Parse(node), clusterName, (await Poll(host, code.Text("device_code"))).Is(200)) { Line = admin.Line };
    }

    public static Task<Answer> AskForCode(Caller host, params (string Name, string Value)[] about) =>
        host.PostForm(Registration.DeviceEndpoint, [("client_id", Registration.ClientId), ("scope", $"{Registration.AgentScope} offline_access"), .. about]);

    public static Task<Answer> AskForCode(Caller host, string cluster, string node, string hostname, string clusterName) => AskForCode(
        host, (Registration.Cluster, cluster), (Registration.Node, node), (Registration.Hostname, hostname), (Registration.ClusterName, clusterName));

    /// <summary>Asks for tokens as a member of its cluster, with a key that all of them here have.</summary>
    public static Task<Answer> Poll(Caller host, string deviceCode) => Poll(host, deviceCode, (Membership.KeyParameter, Convert.ToBase64String(MembershipKey)));

    public static Task<Answer> Poll(Caller host, string deviceCode, params (string Name, string Value)[] shown) => host.PostForm(
        Registration.TokenEndpoint, [("grant_type", "urn:ietf:params:oauth:grant-type:device_code"), ("device_code", deviceCode), ("client_id", Registration.ClientId), .. shown]);

    /// <summary>Opens the hub, anew if it was open before; forgets the jobs of the connection before.</summary>
    public async Task Connect(Uri server)
    {
        await Disconnect();
        Line = ServerLine.To(server);
        jobs = new();
        var wanted = asked = Channel.CreateUnbounded<Discover>();
        var ended = closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var unwanted = cancels = Channel.CreateUnbounded<CancelJob>();
        connection = Build(server, AccessToken);
        connection.On<Job>(AgentHub.RunJob, jobs.Add);
        connection.On<CancelJob>(AgentHub.CancelJob, ask => unwanted.Writer.TryWrite(ask));
        connection.On<Discover>(AgentHub.Discover, ask => wanted.Writer.TryWrite(ask));
        connection.Closed += _ =>
        {
            ended.TrySetResult();
            return Task.CompletedTask;
        };
        await Line.Await(connection.StartAsync(), $"{Node} to connect");
    }

    public static HubConnection Build(Uri server, string token)
    {
        var builder = new HubConnectionBuilder().WithUrl(new Uri(server, AgentHub.Path), options =>
        {
            options.Transports = HttpTransportType.WebSockets;
            options.SkipNegotiation = true;
            options.WebSocketFactory = (context, cancellation) => ServerLine.To(server).OpenWebSocket(context.Uri, token, cancellation);
        });
        builder.AddJsonProtocol(options =>
        {
            ProtocolJson.Configure(options.PayloadSerializerOptions);
            options.PayloadSerializerOptions.TypeInfoResolverChain.Add(new DefaultJsonTypeInfoResolver()); // for messages that are no records
        });
        return builder.Build();
    }

    public async Task Disconnect()
    {
        if (connection is { } open)
        {
            connection = null;
            await Line.Await(open.DisposeAsync().AsTask(), $"{Node} to disconnect");
        }
    }

    /// <summary>Connects and says what is on the host. Once this returns the server knows both.</summary>
    public async Task ConnectWith(Uri server, params GuestSeen[] guests)
    {
        await Connect(server);
        await ReportInventory(Some.Inventory(this, guests));
    }

    /// <summary>A whole inventory, or with <see cref="Inventory.Since"/> what has changed.</summary>
    public Task<InventoryAnswer> ReportInventory(Inventory inventory)
    {
        foreach (var guest in inventory.Guests?.OfType<GuestSeen>() ?? [])
        {
            guests[guest.Name ?? string.Empty] = guest.Vmid;
            guests[Some.GuestId(this, guest)] = guest.Vmid;
        }

        var answer = connection!.InvokeCoreAsync<InventoryAnswer>(AgentHub.ReportInventory, [inventory]);
        return Line.Await(answer, "the answer to an inventory");
    }

    /// <summary>Answers the server's requests for an inventory until this connection ends.</summary>
    public void AnswerDiscovers(Func<Inventory> inventory) => _ = AnswerEach(connection!, asked.Reader, inventory);

    public Task ReportMetrics(NodeMetrics metrics) => Call(AgentHub.ReportMetrics, metrics);

    /// <summary>
    /// Says that it reports each second, and nothing any more. Returns when three of them have passed: the server has nothing to answer
    /// until then.
    /// </summary>
    public async Task FallSilent(Caller admin)
    {
        await ReportMetrics(new(Some.Noon, IntervalSeconds: 1));
        await Disconnect();
        await Line.Until(() => admin.Get($"/api/agents/{Id}"), row => row.Text("status") is "offline", "the host to be seen offline");
    }

    public async Task Report(JobReport report)
    {
        await Call(AgentHub.ReportJob, report);
        jobs.NoteReport(report.Id);
    }

    /// <summary>Says anything at all; returns when the server has answered, throws when it refused.</summary>
    public Task Call(string method, object? argument) =>
        Line.Await(connection!.InvokeCoreAsync(method, [argument]), $"the answer to {method}");

    /// <summary>Waits for a container's dry run or installation. The mode is <c>dry-run</c> or <c>apply</c>, as in a request.</summary>
    public Task<PatchGuest> TakePatch(GuestSeen container, string mode) =>
        Take<PatchGuest>($"{mode} of {container.Name}", job => job.Vmid == container.Vmid && ModeOf(job) == mode);

    /// <summary>The same for this host or one of its guests, by name or id.</summary>
    public Task<PatchJob> TakePatch(string machine, string mode) =>
        Take<PatchJob>($"{mode} of {machine}", job => IsFor(job, machine) && ModeOf(job) == mode);

    public Task<PatchHost> TakeOwnPatch(string mode) => Take<PatchHost>($"{mode} of the host", job => ModeOf(job) == mode);

    /// <summary>For a batch whose order is up to the server.</summary>
    public Task<PatchJob> TakeAnyPatch(string mode) => Take<PatchJob>($"{mode} of any machine", job => ModeOf(job) == mode);

    /// <summary>Waits for a job of a kind for this host or one of its guests, by name or id.</summary>
    public Task<T> Take<T>(string machine)
        where T : Job => Take<T>($"{typeof(T).Name} of {machine}", job => IsFor(job, machine));

    public Task<T> TakeOwn<T>()
        where T : Job => Take<T>($"{typeof(T).Name} of the host", job => job.Target is null);

    public async Task<T> Take<T>(string description, Func<T, bool> isWanted)
        where T : Job
    {
        try
        {
            return await Line.Await(jobs.Take(isWanted), $"a job on {Node}: {description}");
        }
        catch (TimeoutException late)
        {
            var others = jobs.Waiting.Select(job => $"\n  {Describe(job)}");
            throw new TimeoutException($"{late.Message}\nThese jobs have arrived instead:{string.Concat(others)}");
        }
    }

    public Task<CancelJob> NextCancel() => Line.Await(cancels.Reader.ReadAsync().AsTask(), $"{Node} to be told to end a job");

    public Task<Discover> NextDiscover() => Line.Await(asked.Reader.ReadAsync().AsTask(), $"{Node} to be asked to look anew");

    /// <summary>Whether no job has come that was not taken. Ask after an answered call: what was sent before the answer has come before it.</summary>
    public bool HasNoJob() => jobs.Waiting.Count is 0;

    public bool HasJob<T>()
        where T : Job => jobs.Waiting.OfType<T>().Any();

    public ValueTask DisposeAsync() => new(Disconnect());

    private static string ModeOf(PatchJob job) => job.Mode is PatchMode.DryRun ? "dry-run" : "apply";

    private string Describe(Job job)
    {
        var kind = job is PatchJob patch ? ModeOf(patch) : job.GetType().Name;
        var names = guests.Where(guest => guest.Value == job.Target).Select(guest => guest.Key).DefaultIfEmpty($"{job.Target}");
        return $"{kind} of {(job.Target is null ? "the host" : string.Join(" or ", names))}";
    }

    private bool IsFor(Job job, string machine)
    {
        if (guests.TryGetValue(machine, out var vmid))
        {
            return job.Target == vmid;
        }

        return job.Target is null && (machine == Node.Value || machine == Id.Value);
    }

    // As with a real agent, an inventory takes time and answers all requests so far.
    private async Task AnswerEach(HubConnection open, ChannelReader<Discover> requests, Func<Inventory> inventory)
    {
        while (await requests.WaitToReadAsync())
        {
            await Line.NextMoment();
            while (requests.TryRead(out _))
            {
            }

            await open.InvokeCoreAsync<InventoryAnswer>(AgentHub.ReportInventory, [inventory()]);
        }
    }
}
