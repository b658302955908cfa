using System.Globalization;
using Microsoft.AspNetCore.Http;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Notifications;

/// <summary>Notifications from a real daemon, for example when its donated folder disappears.</summary>
public sealed class NotifyTests
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task MissingDisk_IsReportedOnceOnEveryChannel_AndSoIsItsReturn()
    {
        using var work = new WorkFolder();
        using var mail = new MailSink();
        await using var chat = await WebhookSink.StartAsync();
        var (program, outputFile) = (work.At("tell"), work.At("told"));
        await File.WriteAllTextAsync(program, $"#!/bin/sh\ncat >>'{outputFile}'\n");
        File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        await File.WriteAllTextAsync(work.At("settings"), string.Create(CultureInfo.InvariantCulture,
            $"[notify]\nto = [\"anna@example.org\"]\nsmtp-port = {mail.Port}\n"));
        await using var node = await DaemonProcess.StartAsync(
            work.At("state"), new DaemonStart { Config = work.At("settings") });
        await node.AskAsync("network", "create", "test", "--pace", "drill", "--domains", "node");
        await node.AskAsync("notify", "add", chat.Address);
        await node.AskAsync("notify", "add", program);
        await node.AskAsync("donate", "50MB", work.At("donation"));

        Directory.Move(work.At("donation"), work.At("unplugged"));
        await WaitForNotificationAsync(chat, node, "donation-away");
        await Eventually.True(
            () => mail.Received.Any(m => m.Contains(work.At("donation"), StringComparison.Ordinal))
            && File.Exists(outputFile)
                && File.ReadAllText(outputFile).Contains(work.At("donation"), StringComparison.Ordinal),
            _timeout, () => $"{string.Join('\n', mail.Received)}\n{node.LogTail}");
        Assert.Contains("RCPT TO:<anna@example.org>", mail.Received[0], StringComparison.Ordinal);

        await node.TerminateAsync(_timeout);
        await node.RestartAsync();
        Directory.Move(work.At("unplugged"), work.At("donation"));
        await WaitForNotificationAsync(chat, node, "-donation-away");
        Assert.Single(chat.ReportedProblems, "donation-away");
    }

    [Fact]
    public async Task FailingRecipient_FailsNotifyTest_AndBecomesAProblem()
    {
        using var work = new WorkFolder();
        await using var chat = await WebhookSink.StartAsync();
        await using var node = await DaemonProcess.StartAsync(work.At("state"));
        await node.AskAsync("network", "create", "test", "--pace", "drill", "--domains", "node");
        await node.AskAsync("notify", "add", chat.Address);
        chat.Status = StatusCodes.Status302Found;
        // A missing disk gives the node something to report.
        await node.AskAsync("donate", "50MB", work.At("donation"));
        Directory.Move(work.At("donation"), work.At("unplugged"));
        var test = await node.RunAsync("notify", "test");
        Assert.Equal(1, test.ExitCode);
        Assert.Contains("returned 302", test.Output, StringComparison.Ordinal);
        Assert.Equal(0, chat.StrayRequests);
        await Eventually.True(
            async () => (await node.RunAsync("doctor")).Output.Contains("not-told", StringComparison.Ordinal),
            _timeout, () => node.LogTail);

        chat.Status = StatusCodes.Status200OK;
        Assert.Contains("returned 200 OK: ok", (await node.RunAsync("notify", "test")).Succeeded().Output,
            StringComparison.Ordinal);
        Assert.DoesNotContain("not-told", (await node.RunAsync("doctor")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task FailedTest_IsListedAfterARestart_UntilAMessageIsDelivered()
    {
        using var work = new WorkFolder();
        await using var chat = await WebhookSink.StartAsync();
        await using var node = await DaemonProcess.StartAsync(work.At("state"));
        await node.AskAsync("network", "create", "test", "--pace", "drill", "--domains", "node");
        await node.AskAsync("notify", "add", chat.Address);
        chat.Status = StatusCodes.Status404NotFound;
        Assert.Equal(1, (await node.RunAsync("notify", "test")).ExitCode);
        await node.TerminateAsync(_timeout);
        await node.RestartAsync();
        Assert.Contains("was not delivered (returned 404", await GetProblemAsync(), StringComparison.Ordinal);

        chat.Status = StatusCodes.Status200OK;
        await node.AskAsync("donate", "50MB", work.At("donation"));
        Directory.Move(work.At("donation"), work.At("unplugged"));
        await Eventually.True(async () => await GetProblemAsync() is null, _timeout, () => node.LogTail);

        async Task<string?> GetProblemAsync() =>
            (await node.AskAsync("notify")).GetProperty("receivers")[0].GetProperty("problem").GetString();
    }

    [Fact]
    public async Task Heartbeats_AreSentRepeatedly()
    {
        using var work = new WorkFolder();
        await using var watcher = await WebhookSink.StartAsync();
        await using var node = await DaemonProcess.StartAsync(work.At("state"));
        await node.AskAsync("network", "create", "test", "--pace", "drill", "--domains", "node");
        await node.AskAsync("notify", "add", watcher.Address, "--alive");
        await Eventually.True(() => watcher.Received.Count >= 3, _timeout, () => node.LogTail);
        Assert.Empty(watcher.ReportedProblems);
    }

    [Fact]
    public async Task LoopbackDaemon_RejectsRemoteAndInvalidRecipients()
    {
        using var work = new WorkFolder();
        await using var node = await DaemonProcess.StartAsync(work.At("state"));
        (await node.RunAsync("notify", "add", "https://chat.example.org/hook"))
            .Failed(2, "bad-receiver", "listens only on 127.0.0.1");
        (await node.RunAsync("notify", "add", "/bin/sh"))
            .Failed(2, "bad-receiver", "would run the message as commands");
        (await node.RunAsync("notify", "remove", "anna")).Failed(3, "no-such-receiver", "weightswarm notify");
    }

    private static Task WaitForNotificationAsync(WebhookSink chat, DaemonProcess node, string name) => Eventually.True(
        () => chat.ReportedProblems.Contains(name), _timeout,
        () => $"{name} was not reported; received: {string.Join(", ", chat.ReportedProblems)}\n{node.LogTail}");
}
