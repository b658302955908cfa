using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Support.Clients;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Notifications;

/// <summary>Sends alerts to the real servers that conda-forge offers, and reads back what their users see.</summary>
public sealed class RealReceiverTests : IDisposable
{
    private const string Title = "WeightSwarm on Büro: ";

    private readonly WorkFolder _work = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly int _ntfyPort = ExternalProgram.FindFreePort(), _smtpPort = ExternalProgram.FindFreePort(),
        _inboxPort = ExternalProgram.FindFreePort();

    private string Topic => $"http://127.0.0.1:{_ntfyPort}/alerts";

    public void Dispose()
    {
        _http.Dispose();
        _work.Dispose();
    }

    [Fact]
    public async Task NtfyAndAMailServer_ShowTheTest_AProblem_AndItsEnd()
    {
        await using var ntfy = Start(
            "ntfy", "serve", "--config", "/dev/null", "--listen-http", $"127.0.0.1:{_ntfyPort}",
            "--visitor-request-limit-exempt-hosts", "127.0.0.1");
        await using var mail = Start(
            "mailpit", "--smtp", $"127.0.0.1:{_smtpPort}", "--listen", $"127.0.0.1:{_inboxPort}",
            "--database", _work.At("mail.db"), "--disable-version-check", "--smtp-disable-rdns",
            "--smtp-strict-rfc-headers");
        await Task.WhenAll(
            ntfy.WaitForPortAsync(_ntfyPort), mail.WaitForPortAsync(_smtpPort), mail.WaitForPortAsync(_inboxPort));
        await File.WriteAllTextAsync(_work.At("settings"), $"[notify]\nsmtp-port = {_smtpPort}\n");
        await using var node = await DaemonProcess.StartAsync(
            _work.At("state"), new DaemonStart { Config = _work.At("settings") });
        await node.AskAsync("network", "create", "test", "--pace", "drill", "--domains", "node");
        await node.AskAsync("labels", "set", "--name", "Büro");
        await node.AskAsync("notify", "add", Topic + "?tpl=1&t={{.title}}&m={{.message}}");
        await node.AskAsync("notify", "add", "anna@example.org");
        var donation = _work.At("größere-platte");
        await node.AskAsync("donate", "50MB", donation);

        await node.AskAsync("notify", "test");
        await ExpectAsync("test message", "You will be notified here");
        Directory.Move(donation, _work.At("unplugged"));
        await ExpectAsync("donation away", $"The donated folder {donation} is unavailable");
        Directory.Move(_work.At("unplugged"), donation);
        await ExpectAsync("all problems resolved", $"Resolved: The donated folder {donation}");

        async Task ExpectAsync(string subject, string start)
        {
            List<Message> seen = [];
            foreach (var read in new[] { ReadTopicAsync, ReadInboxAsync })
                await Eventually.True(
                    async () => (seen = await read()).Exists(
                        one => one.Title == Title + subject && one.Body.StartsWith(start, StringComparison.Ordinal)),
                    TimeSpan.FromSeconds(60),
                    () => $"no '{subject}' among:\n{string.Join('\n', seen)}\n{node.LogTail}");
        }
    }

    private static ExternalProgram Start(string name, params string[] arguments)
    {
        var program = Path.GetFullPath(StockClient.GetScriptPath($"../../../../out/receivers/bin/{name}"));
        Prerequisites.Require(
            File.Exists(program), $"needs {name}: `./deploy/packages --tests` installs it with micromamba");
        return ExternalProgram.Start(program, arguments);
    }

    private async Task<List<Message>> ReadTopicAsync()
    {
        var lines = (await _http.GetStringAsync($"{Topic}/json?poll=1")).Split('\n')[..^1];
        return [.. lines.Select(line => Read(JsonElement.Parse(line), "title", "message"))];
    }

    private async Task<List<Message>> ReadInboxAsync()
    {
        var api = $"http://127.0.0.1:{_inboxPort}/api/v1";
        var inbox = JsonElement.Parse(await _http.GetStringAsync($"{api}/messages"));
        List<Message> messages = [];
        foreach (var listed in inbox.GetProperty("messages").EnumerateArray())
        {
            var whole = await _http.GetStringAsync($"{api}/message/{listed.GetProperty("ID")}");
            messages.Add(Read(JsonElement.Parse(whole), "Subject", "Text"));
        }
        return messages;
    }

    private static Message Read(JsonElement json, string title, string body) =>
        new($"{json.GetProperty(title)}", $"{json.GetProperty(body)}");

    private sealed record Message(string Title, string Body);
}
