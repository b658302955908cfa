using System.Text;
using System.Text.Json;
using WeightSwarm.Node.Monitoring.Notifications;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.Monitoring.Notifications;

/// <summary>Tests the text and JSON forms of notifications.</summary>
public sealed class NotificationTests
{
    private static readonly Diagnostic _unavailable = new(
        DiagnosticKinds.DonationUnavailable, "/mnt/usb", "The donation /mnt/usb is away: there is no such folder",
        "Mount it: `sudo mount -a`")
    {
        SinceMs = 1_714_979_289_010,
    };

    [Fact]
    public void SingleDiagnostic_HasTitleTextAndRemedy()
    {
        var notice = Notification.FromChanges(
            new AlertChanges([.. Alert.FromDiagnostics([_unavailable])], [], 0), "nas");
        Assert.Equal("""
            WeightSwarm on nas: donation away

            The donation /mnt/usb is away: there is no such folder. Mount it: `sudo mount -a`.
            """, notice.Text);
    }

    [Fact]
    public void RaisedResolvedAndOtherProblems_ShareOneMessage()
    {
        var risk = new Diagnostic(
            DiagnosticKinds.ModelAtRisk, "", "2 models with one copy or none: org/a, org/b",
            "Look: `weightswarm why org/a`")
        {
            Items = ["org/a", "org/b"],
        };
        var changes = new AlertChanges(
            [Alert.FromDiagnostics([risk])[1], .. Alert.FromDiagnostics([_unavailable])],
            [new ProblemNotification("disk-full", "/srv", "The donation /srv takes nothing new", 1, 1, 0)], 1);
        Assert.Equal("""
            WeightSwarm on nas: model at risk, donation away; disk full: resolved

            2 models with one copy or none: org/a, org/b. New: org/b. Look: `weightswarm why org/a`.

            The donation /mnt/usb is away: there is no such folder. Mount it: `sudo mount -a`.

            Resolved: The donation /srv takes nothing new.

            1 other problem may need your attention: `weightswarm status`.
            """, Notification.FromChanges(changes, "nas").Text);
    }

    [Fact]
    public void LastProblemResolved_ReportsAllResolved() => Assert.StartsWith(
        "WeightSwarm on nas: all problems resolved\n",
        Notification.FromChanges(
            new AlertChanges([], [new ProblemNotification("disk-full", "/srv", "Full", 1, 1, 0)], 0), "nas")
            .Text,
        StringComparison.Ordinal);

    [Fact]
    public void ManyAlerts_AreTruncated()
    {
        var storm = Enumerable.Range(0, 500).Select(disk => _unavailable with { About = $"/{disk}" });
        var notice = Notification.FromChanges(new AlertChanges([.. Alert.FromDiagnostics(storm)], [], 0), "nas");
        Assert.InRange(notice.Text.Length, 100, 2000);
        Assert.Contains("490 other problems", notice.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void ManyResolvedProblems_ShareOneLine()
    {
        var resolved = Enumerable.Range(0, 5)
            .Select(n => new ProblemNotification("model-at-risk", $"org/{n}", "At risk", 1, 1, 0));
        Assert.EndsWith(
            "\n\nResolved for org/0, org/1, org/2 and 2 more: model at risk.",
            Notification.FromChanges(new AlertChanges([], [.. resolved], 0), "nas").Text, StringComparison.Ordinal);
    }

    [Fact]
    public void UntrustedText_IsSanitised()
    {
        var hostile = _unavailable with
        {
            Text = "The hub says\r\nBcc: all@example.org\r\n\r\n<!channel> @everyone \u202Eevil [a](b)",
        };
        var notice = Notification.FromChanges(
            new AlertChanges([.. Alert.FromDiagnostics([hostile])], [], 0), "nas\r\nBcc: x");
        Assert.DoesNotContain('\r', notice.Text);
        Assert.DoesNotContain('\n', notice.Title);
        Assert.Equal(3, notice.Text.Split('\n').Length);
        Assert.DoesNotContain('\u202E', notice.Text);
        var text = ToJson(notice).GetProperty("text").GetString()!;
        Assert.DoesNotContain("<!channel>", text, StringComparison.Ordinal);
        Assert.DoesNotContain("@everyone", text, StringComparison.Ordinal);
        Assert.DoesNotContain("[a](b)", text + ToJson(notice).GetProperty("message"), StringComparison.Ordinal);
    }

    [Fact]
    public void Json_HasChatTextAndDoctorDiagnostics()
    {
        var json = ToJson(
            Notification.FromChanges(new AlertChanges([.. Alert.FromDiagnostics([_unavailable])], [], 0), "nas"));
        Assert.Equal("weightswarm.notice/1", json.GetProperty("schema").GetString());
        Assert.Equal("attention", json.GetProperty("gravity").GetString());
        Assert.StartsWith("WeightSwarm on nas: ", json.GetProperty("text").GetString(), StringComparison.Ordinal);
        var diagnostic = json.GetProperty("troubles")[0];
        Assert.Equal(
            ["name", "gravity", "about", "text", "remedy", "command", "since"],
            diagnostic.EnumerateObject().Select(field => field.Name));
        Assert.Equal("sudo mount -a", diagnostic.GetProperty("command").GetString());
        Assert.Equal("2024-05-06T07:08:09.010Z", diagnostic.GetProperty("since").GetString());
    }

    private static JsonElement ToJson(Notification notice) =>
        JsonElement.Parse(Encoding.UTF8.GetString(NotificationJson.Serialize(notice, "node", 1)));
}
