using System.Text;
using System.Text.Json;
using WeightSwarm.Node.Monitoring.Notifications;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;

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
        Assert.Equal(isNtfy, NotificationSender.IsNtfy(address));

    [Theory]
    [InlineData("a", false)]
    [InlineData("模", true)]
    [InlineData("😀", true)]
    [InlineData("\"", true)]
    public void LongNotification_IsShortened(string letter, bool isSmall)
    {
        var text = string.Concat(Enumerable.Repeat(letter, 5000));
        var notice = new Notification("title", text, new AlertChanges([], [new("disk-full", "", text, 0, 0, 0)], 0));
        var bytes = NotificationJson.Serialize(notice, "node", 0, isSmall);
        using var json = JsonDocument.Parse(bytes);
        Assert.Equal(isSmall, bytes.Length <= 4096);
        Assert.Equal(isSmall ? 0 : 1, json.RootElement.GetProperty("over").GetArrayLength());
        Assert.InRange(Encoding.UTF8.GetByteCount(json.RootElement.GetProperty("text").GetString()!), 300, 4096);
        var message = json.RootElement.GetProperty("message").GetString();
        Assert.StartsWith(letter, message, StringComparison.Ordinal);
        Assert.EndsWith($"{letter}… `weightswarm doctor` shows the rest.", message, StringComparison.Ordinal);
    }
}
