using Microsoft.Win32.SafeHandles;
using WeightSwarm.Node.Monitoring.Notifications;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Monitoring.Notifications;

public sealed class NotificationRecipientTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("anna@example.org", NotificationChannel.Mail)]
    [InlineData("root@localhost", NotificationChannel.Mail)]
    [InlineData("https://chat.example.org/hooks/abc?x=1", NotificationChannel.Webhook)]
    [InlineData("/usr/local/bin/tell-me", NotificationChannel.Command)]
    public void Parse_InfersKindFromAddress(string address, NotificationChannel kind) =>
        Assert.Equal(kind, NotificationRecipient.Parse(address)?.Kind);

    [Theory]
    [InlineData("")]
    [InlineData("/")]
    [InlineData("anna")]
    [InlineData("tell-me")]
    [InlineData("ftp://example.org/x")]
    [InlineData("file:///etc/passwd")]
    [InlineData("https://")]
    [InlineData("Anna <anna@example.org>")]
    [InlineData("anna@example.org\r\nBcc: eve@example.org")]
    [InlineData("anna@example.org, eve@example.org")]
    public void Parse_InvalidAddress_ReturnsNull(string address) => Assert.Null(NotificationRecipient.Parse(address));

    [Fact]
    public void WebhookName_HidesSecret() => Assert.Equal(
        "https://chat.example.org/…",
        NotificationRecipient.Parse("https://me:secret@chat.example.org/hooks/abc")?.Name);

    [Fact]
    public void Store_KeepsHistory_UntilRecipientIsRemoved()
    {
        var history = new NotificationHistory(5, 7, [new ProblemNotification("disk-full", "/srv", "Full", 5, 2, 0)]);
        using (var store = StoreFiles.Open(_folder))
        {
            store.Notifications.Add(new NotificationRecipient("a@example.org"));
            store.Notifications.Add(new NotificationRecipient("https://example.org/", IsHeartbeat: true));
            store.Notifications.Save("a@example.org", history);
        }
        using var reopened = StoreFiles.Open(_folder);
        Assert.Equal(
            [new NotificationRecipient("a@example.org"),
                new NotificationRecipient("https://example.org/", IsHeartbeat: true)],
            reopened.Notifications.ListRecipients());
        var read = reopened.Notifications.GetHistory("a@example.org");
        Assert.Equal((history.SentMs, history.GapMs), (read.SentMs, read.GapMs));
        Assert.Equal(history.Diagnostics.AsEnumerable(), read.Diagnostics);
        reopened.Notifications.Remove("a@example.org");
        Assert.Single(reopened.Notifications.ListRecipients());
        Assert.Empty(reopened.Notifications.GetHistory("a@example.org").Diagnostics);
    }

    [Fact]
    public void Shell_IsRejectedAsRecipient() =>
        Assert.Contains(
            "run the message as commands", NotificationCommandRunner.GetFault("/bin/sh"), StringComparison.Ordinal);

    [Fact]
    public async Task Program_InheritsNoDescriptors_AndItsOutputIsBounded()
    {
        var program = _folder.At("tell");
        File.WriteAllText(_folder.At("held"), "");
        // Without O_CLOEXEC, as libtorrent opens its sockets.
        using var file = new SafeFileHandle(Libc.Open(_folder.At("held"), 0, 0), ownsHandle: true);
        File.WriteAllText(program, "#!/bin/sh\nhead -c 1000000 /dev/zero\n! ls -l /proc/$$/fd | grep -q /held\n");
        File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var (isDelivered, answer) = await NotificationCommandRunner.RunAsync(
            program, new Notification("", "", new AlertChanges([], [], 0)), CancellationToken.None);
        Assert.True(isDelivered);
        Assert.InRange(answer.Length, 1, 5000);
    }

    [Fact]
    public async Task Program_ReceivesMessageVerbatim()
    {
        var (program, outputPath) = (_folder.At("tell"), _folder.At("got"));
        File.WriteAllText(
            program, $"#!/bin/sh\n{{ cat; echo \"$#\"; echo \"$WEIGHTSWARM_TITLE\"; }} >'{outputPath}'\necho thanks\n");
        File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var notice = new Notification("$(touch /x) `id`", "a;b & \"c\" 'd'", new AlertChanges([], [], 0));
        var delivery = await NotificationCommandRunner.RunAsync(program, notice, CancellationToken.None);
        Assert.Equal(new NotificationDeliveryResult(true, "exited with 0: thanks"), delivery);
        Assert.Equal($"{notice.Text}\n0\n{notice.Title}\n", File.ReadAllText(outputPath));
    }
}
