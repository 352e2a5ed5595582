using System.Net.Http.Headers;
using System.Text.Json;
using static NannyOrleans.Bench.Unattended.Contenders.Installation;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>The server's REST API, used as its administrator.</summary>
internal sealed class Api(int port) : IDisposable
{
    private readonly HttpClient http = new(new SocketsHttpHandler { AllowAutoRedirect = false });

    public string Url { get; } = $"http://127.0.0.1:{port}";

    public string Token { get; private set; } = "";

    public async Task SignIn()
    {
        var session = await PostForm("/connect/token", new()
        {
            ["grant_type"] = "password",
            ["client_id"] = "nanny-cli",
            ["scope"] = "api",
            ["username"] = "admin",
            ["password"] = "a password for one night",
        });
        var accessToken = Text(JsonElement.Parse(session), "access_token");
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", accessToken);
    }

    /// <summary>Replaces the session with an API token, which lasts all night and works for nannyctl.</summary>
    public async Task CreateToken()
    {
        string[] scopes = ["view", "operate", "approve", "administer"];
        Token = Text(await Post("/api/tokens", new { name = "owner", scopes, expires_at = DateTimeOffset.UtcNow.AddDays(90) }), "token");
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", Token);
    }

    public Task<string> GetText(string path) => http.GetStringAsync(Url + path);

    public async Task<JsonElement> Get(string path) => JsonElement.Parse(await GetText(path));

    public async Task<List<JsonElement>> List(string path) => [.. (await Get(path)).EnumerateArray()];

    public async Task<JsonElement> Post(string path, object body)
    {
        using var answer = await http.PostAsJsonAsync(Url + path, body);
        var text = await answer.Content.ReadAsStringAsync();
        return answer.IsSuccessStatusCode ? JsonElement.Parse(text) : throw new HttpRequestException($"POST {path}: {text}");
    }

    public async Task<string> PostForm(string path, Dictionary<string, string> fields)
    {
        using var content = new FormUrlEncodedContent(fields);
        using var answer = await http.PostAsync(Url + path, content);
        return await answer.Content.ReadAsStringAsync();
    }

    public void Dispose() => http.Dispose();
}
