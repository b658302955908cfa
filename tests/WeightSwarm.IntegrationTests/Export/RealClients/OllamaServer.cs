using System.Net.Http.Json;
using System.Text.Json;
using WeightSwarm.IntegrationTests.Torrent;

namespace WeightSwarm.IntegrationTests.Export.RealClients;

/// <summary>A real Ollama server with its models in a home folder. Killed on disposal.</summary>
internal sealed class OllamaServer(ExternalProgram process, Uri url) : IAsyncDisposable
{
    /// <summary>Starts the server, and points the home's <c>ollama</c> commands at it.</summary>
    public static async Task<OllamaServer> StartAsync(ClientHome home)
    {
        var port = ExternalProgram.FindFreePort();
        var url = home.Variables["OLLAMA_HOST"] = $"http://127.0.0.1:{port}";
        // Otherwise each model that a test has used would stay loaded.
        home.Variables["OLLAMA_KEEP_ALIVE"] = "0";
        // In a prefix shared with llama.cpp, Ollama would load that package's incompatible copy of ggml and crash.
        var ggml = Path.Combine(RealClientFactAttribute.Prefix, "lib/ollama/libggml-base.so.0");
        var process = home.Start($"LD_PRELOAD={(File.Exists(ggml) ? ggml : "")}", "ollama", "serve");
        var server = new OllamaServer(process, new Uri(url));
        try
        {
            await process.WaitForPortAsync(port);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns a model's answer to a fixed prompt, with its own template and parameters.</summary>
    public async Task<string> GenerateAsync(string model)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var response = await client.PostAsJsonAsync(
            new Uri(url, "api/generate"), new { model, prompt = "hello", stream = false });
        Assert.True(response.IsSuccessStatusCode, $"{await response.Content.ReadAsStringAsync()}\n{process.Output}");
        var answer = (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("response").GetString()!;
        Assert.NotEmpty(answer);
        return answer;
    }

    public ValueTask DisposeAsync() => process.DisposeAsync();
}
