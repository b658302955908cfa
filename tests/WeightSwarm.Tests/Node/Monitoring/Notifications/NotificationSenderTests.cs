using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Node.Monitoring.Notifications;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.Monitoring.Notifications;

public sealed class NotificationSenderTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;
    private readonly FakeTimeProvider _time = new();

    private string Receiver => Path.Combine(_folder, "receiver");

    [Fact]
    public async Task Stop_WaitsForTheResponse_OfAReceiverThatHasTheMessage()
    {
        var result = await StopDuringDeliveryAsync(afterStop: () => File.Delete($"{Receiver}.busy"));

        Assert.True(result.IsDelivered, result.Detail);
    }

    [Fact]
    public Task Stop_GivesUpOnAReceiver_AfterOneSecond() => Assert.ThrowsAnyAsync<OperationCanceledException>(
        () => StopDuringDeliveryAsync(afterStop: () => _time.Advance(TimeSpan.FromSeconds(1))));

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private async Task<NotificationDeliveryResult> StopDuringDeliveryAsync(Action afterStop)
    {
        var timeout = TimeSpan.FromMinutes(1);
        await File.WriteAllTextAsync(
            Receiver, "#!/bin/sh\ncat >\"$0.busy\"\nwhile [ -e \"$0.busy\" ]; do sleep 0.1; done\n");
        File.SetUnixFileMode(Receiver, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        WrittenFile.WaitUntilClosed(Receiver);
        // A command needs neither the settings nor the node's key.
        using var sender = new NotificationSender(
            new DaemonOptions { StateFolder = _folder }, settings: null!, key: null!, new Clock(_time));
        using var stopping = new CancellationTokenSource();
        var sending = sender.SendAsync(
            new NotificationRecipient(Receiver), Notification.CreateHeartbeat("node"), stopping.Token);
        await Eventually.True(() => File.Exists($"{Receiver}.busy"), timeout, () => "the receiver has not started");

        await stopping.CancelAsync();
        afterStop();

        return await Eventually.Ends(sending, timeout, () => "the delivery has not ended");
    }
}
