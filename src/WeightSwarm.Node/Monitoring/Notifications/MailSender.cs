using System.Net.Mail;
using System.Net.Sockets;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>Sends mail through this machine's mail server.</summary>
internal static class MailSender
{
    private const string Host = "127.0.0.1";

    /// <summary>Submits one message. The sender defaults to weightswarm@HOSTNAME.</summary>
    public static async Task<NotificationDeliveryResult> SendAsync(
        string? sender, string to, Notification notification, int port, CancellationToken cancellation)
    {
        var server = $"this machine's mail server ({Host}:{port})";
        var from = MailAddress.TryCreate(sender ?? $"weightswarm@{Environment.MachineName}", out var own)
            ? own : new MailAddress("weightswarm@localhost");
        using var message = new MailMessage(from, new MailAddress(to))
        {
            Subject = notification.Title,
            Body = notification.Body.ReplaceLineEndings("\r\n"),
            SubjectEncoding = Encoding.UTF8,
            BodyEncoding = Encoding.UTF8,
        };
        // Suppress out-of-office replies.
        message.Headers.Add("Auto-Submitted", "auto-generated");
        using var client = new SmtpClient(Host, port);
        try
        {
            await client.SendMailAsync(message, cancellation);
            return new NotificationDeliveryResult(true, $"{server} accepted it");
        }
        catch (SmtpException e)
        {
            var isAbsent = e.InnerException is SocketException or IOException { InnerException: SocketException };
            return new NotificationDeliveryResult(false, isAbsent
                ? $"no response from {server}: " + (ContainerEnvironment.IsCurrent
                    ? "the container has none, so use a webhook"
                    : "install a mail server such as Postfix, or use a webhook")
                : $"{server} rejected the mail: {e.Message.TrimEnd('.')}; the sender was {from}, which you can " +
                    $"change with `{Setting.ConfigCommand} set notify.mail-from ADDRESS`");
        }
    }
}
