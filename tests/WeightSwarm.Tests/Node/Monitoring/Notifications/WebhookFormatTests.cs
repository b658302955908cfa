using System.Text;
using System.Text.Json;
using WeightSwarm.Node.Monitoring.Notifications;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Node.Monitoring.Notifications;

public sealed class WebhookFormatTests
{
    [Theory]
    [InlineData("https://me:s%40cret@h.example/x", "https://me:***@h.example/x")]
    [InlineData("https://:token@h.example", "https://:***@h.example")]
    [InlineData("https://token@h.example/a@b", "https://***@h.example/a@b")]
    [InlineData("https://token:@h.example/", "https://***@h.example/")]
    [InlineData("https://me:not/valid@h.example/", "https://me:***@h.example/")]
    [InlineData("https://h.example:8/a@b", "https://h.example:8/a@b")]
    [InlineData("anna@example.org", "anna@example.org")]
    public void Mask_HidesOnlyThePassword(string address, string masked) =>
        Assert.Equal(masked, UrlPasswordRedactor.Mask(address));

    [Theory]
    [InlineData("https://ntfy.example.org/topic", true)]
    [InlineData("https://push.example.org/topic?tpl=1&m={{.text}}", true)]
    [InlineData("https://chat.example.org/hook?token=tpl", false)]
    public void Ntfy_IsRecognised(string address, bool isNtfy) =>
        Assert.Equal(isNtfy, NotificationSender.IdentifyService(address) == WebhookService.Ntfy);

    [Theory]
    [InlineData("https://chat.example.org/api/webhooks/1/a/slack?wait=true", 2000, null)]
    [InlineData("https://ntfy.example.org/topic", 2000, null)]
    [InlineData("https://chat.example.org/hooks/a", 4096, null)]
    [InlineData("https://example.org/gotify/message?token=a", 4096, 8)]
    public void ManyLongAlerts_FitTheService_AndKeepTheMostUrgentRemedy(string address, int maxBytes, int? priority)
    {
        var problems = Enumerable.Range(0, 12).Select(n => new Diagnostic(
            n == 11 ? DiagnosticKinds.ModelAtRisk : DiagnosticKinds.DonationUnavailable, $"{n}",
            new string('模', 2000), $"Run `fix {n}`"));
        var notice = Notification.FromChanges(new AlertChanges([.. Alert.FromDiagnostics(problems)], [], 0), "nas");
        using var json = JsonDocument.Parse(
            NotificationJson.Serialize(notice, "node", 0, NotificationSender.IdentifyService(address)));

        var text = json.RootElement.GetProperty("text").GetString()!;
        Assert.InRange(Encoding.UTF8.GetByteCount(text), 1, maxBytes);
        Assert.Contains("Run `fix 11`.", text, StringComparison.Ordinal);
        Assert.All(text.Split("\n\n")[1..^1], alert => Assert.EndsWith("`.", alert, StringComparison.Ordinal));
        Assert.Equal(priority, json.RootElement.TryGetProperty("priority", out var level) ? level.GetInt32() : null);
    }

    [Theory]
    [InlineData("a", false)]
    [InlineData("模", true)]
    [InlineData("😀", true)]
    [InlineData("\"", true)]
    public void LongNotification_IsShortened(string letter, bool isSmall)
    {
        var text = string.Concat(Enumerable.Repeat(letter, 5000));
        var notice = new Notification("title", text, new AlertChanges([], [new("disk-full", "", text, 0, 0, 0)], 0));
        var bytes = NotificationJson.Serialize(notice, "node", 0, isSmall ? WebhookService.Ntfy : WebhookService.Other);
        using var json = JsonDocument.Parse(bytes);
        Assert.Equal(isSmall, bytes.Length <= 4096);
        Assert.Equal(isSmall ? 0 : 1, json.RootElement.GetProperty("over").GetArrayLength());
        Assert.InRange(Encoding.UTF8.GetByteCount(json.RootElement.GetProperty("text").GetString()!), 300, 4096);
        var message = json.RootElement.GetProperty("message").GetString();
        Assert.StartsWith(letter, message, StringComparison.Ordinal);
        Assert.EndsWith($"{letter}… `weightswarm status --wide` shows the rest.", message, StringComparison.Ordinal);
    }
}
