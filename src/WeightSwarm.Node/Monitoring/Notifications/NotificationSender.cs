using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>
/// The result of sending a notification. The detail is the response or the error, as a short phrase without a full
/// stop.
/// </summary>
public sealed record NotificationDeliveryResult(bool IsDelivered, string Detail);

/// <summary>Delivers one notification to one receiver. Thread-safe.</summary>
public sealed class NotificationSender(DaemonOptions options, LiveSettings settings, NodeKey key, Clock clock)
    : IDisposable
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(30), _stopGrace = TimeSpan.FromSeconds(1);

    private readonly WebhookCaller _webhooks = new(options);

    /// <summary>Returns why this daemon cannot run the command or call the webhook; null if it can.</summary>
    public string? GetFault(NotificationRecipient recipient) => recipient.Kind switch
    {
        NotificationChannel.Command => NotificationCommandRunner.GetFault(recipient.Address),
        NotificationChannel.Webhook => _webhooks.GetFault(recipient.Address),
        _ => null,
    };

    /// <summary>Sends a notification and waits up to 30 seconds for the response.</summary>
    public async Task<NotificationDeliveryResult> SendAsync(
        NotificationRecipient recipient, Notification notification, CancellationToken stopping)
    {
        stopping.ThrowIfCancellationRequested();
        using var cancellation = new CancellationTokenSource(_timeout, clock.Time);
        // The receiver may already have the message. Without its response, the node would send it again after a
        // restart, or never report the problem as resolved.
        using var grace = stopping.Register(() => cancellation.CancelAfter(_stopGrace));
        try
        {
            return recipient.Kind switch
            {
                NotificationChannel.Command =>
                    await NotificationCommandRunner.RunAsync(recipient.Address, notification, cancellation.Token),
                NotificationChannel.Webhook => await _webhooks.CallAsync(
                    recipient.Address,
                    NotificationJson.Serialize(
                        notification, $"{key.Id}", clock.Now.UnixMs, IdentifyService(recipient.Address)),
                    cancellation.Token),
                _ => await MailSender.SendAsync(
                    settings.Latest.GetAll<string>(SettingTable.MailFrom).FirstOrDefault(), recipient.Address,
                    notification, settings.AtStartup.Get<int>(SettingTable.SmtpPort), cancellation.Token),
            };
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            return new NotificationDeliveryResult(false, FormattableString.Invariant(
                $"no response within {_timeout.TotalSeconds} seconds"));
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // A misbehaving receiver must not stop the node.
            return new NotificationDeliveryResult(false, e.Message.TrimEnd('.'));
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _webhooks.Dispose();

    /// <summary>Recognises a service by its URL: ntfy by its host or template parameter, others by the path.</summary>
    internal static WebhookService IdentifyService(string address)
    {
        var url = new Uri(address);
        if (url.Host.Contains("ntfy", StringComparison.Ordinal)
            || url.Query.Split('?', '&').Any(pair => pair.Split('=')[0] is "tpl" or "template" or "x-template"))
            return WebhookService.Ntfy;
        return url.Segments[^1].TrimEnd('/') switch
        {
            "slack" => WebhookService.Discord,
            "message" => WebhookService.Gotify,
            _ => WebhookService.Other,
        };
    }
}
