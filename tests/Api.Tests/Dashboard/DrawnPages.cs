using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.HtmlRendering.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.JSInterop;
using MudBlazor.Services;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Api.Live;
using NannyOrleans.Domain.Access;

#pragma warning disable BL0006 // a renderer's insides may change with a release of the framework; then this does not compile, and nothing else is wrong

namespace NannyOrleans.Api.Tests.Dashboard;

/// <summary>Draws components as a connected page does, without a browser, and keeps what they throw where nobody waits for it.</summary>
internal sealed class DrawnPages : StaticHtmlRenderer
{
    private readonly ServiceProvider services;

    private DrawnPages(ServiceProvider services)
        : base(services, NullLoggerFactory.Instance) => this.services = services;

    public List<Exception> Thrown { get; } = [];

    public static DrawnPages With(IDashboardClient client, TimeProvider? clock = null) => new(new ServiceCollection()
        .AddSingleton<IJSRuntime>(new NoScripts())
        .AddSingleton(client).AddSingleton(clock ?? TimeProvider.System).AddSingleton<Pace>().AddSingleton<NavigationManager>(new NoBrowser()).AddLogging().AddMudServices().BuildServiceProvider());

    protected override RendererInfo RendererInfo { get; } = new("Server", isInteractive: true);

    /// <summary>Draws one, waits until it has read all that it reads, and gives its HTML.</summary>
    public Task<string> Draw<T>(IReadOnlyDictionary<string, object?>? parameters = null)
        where T : IComponent => Dispatcher.InvokeAsync(async () =>
        {
            var drawn = BeginRenderingComponent(typeof(T), ParameterView.FromDictionary(parameters?.ToDictionary() ?? []));
            await drawn.QuiescenceTask;
            return drawn.ToHtmlString();
        });

    protected override void HandleException(Exception exception) => Thrown.Add(exception);

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        services.Dispose();
    }

    private sealed class NoScripts : IJSRuntime
    {
        public ValueTask<TValue> InvokeAsync<TValue>(string identifier, object?[]? args) => throw new NotSupportedException(identifier);

        public ValueTask<TValue> InvokeAsync<TValue>(string identifier, CancellationToken cancellationToken, object?[]? args) =>
            throw new NotSupportedException(identifier);
    }

    private sealed class NoBrowser : NavigationManager
    {
        public NoBrowser() => Initialize("http://localhost/", "http://localhost/");
    }
}

/// <summary>A client that answers what a test says and tells news when a test does.</summary>
internal sealed class SaidClient(Func<string, ApiAnswer> answer) : IDashboardClient
{
    private readonly List<Action> listeners = [];

    public List<string> Asked { get; } = [];

    public bool CameAlong { get; init; }

    public Rights Rights { get; init; } = Rights.None;

    public FeedHealth Health => new(IsLive: true, default);

    public Task<ApiAnswer> Get(string path)
    {
        Asked.Add(path);
        return Task.FromResult(answer(path));
    }

    public Task<ApiAnswer> Send(HttpMethod method, string path, object? body = null) => Get(path);

    public Task<Rights> ReadRights() => Task.FromResult(Rights);

    public IDisposable Listen(IReadOnlyList<Topic> topics, Action news)
    {
        listeners.Add(news);
        return new Listening(() => listeners.Remove(news));
    }

    public void TellNews() => listeners.ToList().ForEach(news => news());

    public int Listeners => listeners.Count;

    private sealed class Listening(Action end) : IDisposable
    {
        public void Dispose() => end();
    }
}
