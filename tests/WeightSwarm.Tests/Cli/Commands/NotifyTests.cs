using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

public sealed class NotifyTests
{
    private static readonly ReceiverInfo _mail = new()
    {
        Address = "anna@example.org",
        Kind = "mail",
        IsConfigured = true,
        ToldMs = Samples.SomeTimeMs,
    };

    private static readonly ReceiverInfo _hook = new()
    {
        Address = "https://chat.example.org/hook",
        Kind = "webhook",
        ForLife = true,
        Problem = "answered 404 Not Found",
    };

    [Fact]
    public async Task Notify_WithoutArguments_ListsRecipients()
    {
        var run = await FakeDaemon.Run(new ReceiversReply { Receivers = { _mail, _hook } }, "notify", "--json");
        AssertJson.Equal("""
            {
              "schema": "weightswarm.notify/1",
              "receivers": [
                {
                  "address": "anna@example.org",
                  "kind": "mail",
                  "gets": "troubles",
                  "from": "configuration",
                  "told_at": "2024-05-06T07:08:09.010Z",
                  "problem": null
                },
                {
                  "address": "https://chat.example.org/hook",
                  "kind": "webhook",
                  "gets": "signs-of-life",
                  "from": "command",
                  "told_at": null,
                  "problem": "answered 404 Not Found"
                }
              ]
            }

            """, run.Out);
    }

    [Fact]
    public async Task Notify_WithoutRecipients_ExplainsHowToAddOne()
    {
        var run = await FakeDaemon.Run(new ReceiversReply(), "notify");
        Assert.Equal("No notification recipients are configured.\n", run.Out);
        Assert.Contains("weightswarm notify add you@example.org", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Test_PrintsEachResponse_AndFailsIfAnyDeliveryFails()
    {
        var (good, bad) = (_mail.Clone(), _hook.Clone());
        (good.Answer, bad.Answer) = ("the mail server took it", "answered 404 Not Found");
        var run = await FakeDaemon.Run(new ReceiversReply { Receivers = { good, bad } }, "notify", "test");
        Assert.Equal(1, run.Code);
        Assert.Equal("""
            anna@example.org: delivered
              the mail server took it.
            https://chat.example.org/hook: not delivered
              answered 404 Not Found.

            """, run.Out);
        Assert.Equal(3, (await FakeDaemon.Run(new ReceiversReply(), "notify", "test")).Code);
    }
}
