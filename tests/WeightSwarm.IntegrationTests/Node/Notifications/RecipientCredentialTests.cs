using System.Globalization;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Notifications;

/// <summary>Webhook passwords and the mail sender, with which a node identifies itself to recipients.</summary>
public sealed class RecipientCredentialTests
{
    [Fact]
    public async Task WebhookPassword_IsSentButNeverShown_AndMailHasTheConfiguredSender()
    {
        using var work = new WorkFolder();
        using var mail = new MailSink();
        await using var chat = await WebhookSink.StartAsync();
        await File.WriteAllTextAsync(work.At("settings"), string.Create(CultureInfo.InvariantCulture,
            $"[notify]\nto = [\"anna@example.org\"]\nsmtp-port = {mail.Port}\nmail-from = \"nas@example.org\"\n"));
        await using var node = await DaemonProcess.StartAsync(
            work.At("state"), new DaemonStart { Config = work.At("settings") });

        await node.AskAsync("notify", "add", WithUser("me:old-secret"));
        var added = await node.AskAsync("notify", "add", WithUser("me:secret%40x"));
        var tested = await node.AskAsync("notify", "test");

        Assert.Equal($"Basic {Convert.ToBase64String("me:secret@x"u8)}", chat.Authorization);
        Assert.NotEmpty(Assert.Single(chat.Received).GetProperty("message").GetString()!);
        Assert.Contains("MAIL FROM:<nas@example.org>", Assert.Single(mail.Received), StringComparison.Ordinal);
        var rejected = await node.RunAsync("notify", "add", WithUser("me:secret/x"));
        Assert.DoesNotContain("secret", $"{added}{tested}{rejected.ErrorMessage}{node.Log}", StringComparison.Ordinal);
        var remaining = await node.AskAsync("notify", "remove", WithUser("me:***"));
        Assert.Equal(1, remaining.GetProperty("receivers").GetArrayLength());

        string WithUser(string user) => chat.Address.Replace("://", $"://{user}@", StringComparison.Ordinal);
    }
}
