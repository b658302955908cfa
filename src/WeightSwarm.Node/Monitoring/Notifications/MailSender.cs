using System.Net.Mail;
using System.Net.Sockets;
using System.Text;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>Gives mail to the mail server of this machine, which knows the way.</summary>
internal static class MailSender
{
    private const string Host = "127.0.0.1";

    /// <summary>Hands a message over.</summary>
    /// <param name="to">One address.</param>
    /// <param name="notice">The message.</param>
    /// <param name="port">Of SMTP on this machine.</param>
    /// <param name="cancellation">Ends it.</param>
    public static async Task<Delivery> SendAsync(
        string to, Notice notice, int port, CancellationToken cancellation)
    {
        var server = $"the mail server of this machine ({Host}:{port})";
        var from = MailAddress.TryCreate($"weightswarm@{Environment.MachineName}", out var own)
            ? own : new MailAddress("weightswarm@localhost");
        using var message = new MailMessage(from, new MailAddress(to))
        {
            Subject = notice.Title,
            Body = notice.Body.ReplaceLineEndings("\r\n"),
            SubjectEncoding = Encoding.UTF8,
            BodyEncoding = Encoding.UTF8,
        };
        // No holiday notice shall answer.
        message.Headers.Add("Auto-Submitted", "auto-generated");
        using var client = new SmtpClient(Host, port);
        try
        {
            await client.SendMailAsync(message, cancellation);
            return new Delivery(true, $"{server} took it");
        }
        catch (SmtpException e)
        {
            var isAbsent = e.InnerException is SocketException or IOException { InnerException: SocketException };
            return new Delivery(false, isAbsent
                ? $"there is no answer from {server}: install one, such as Postfix, or use a webhook"
                : $"{server} refuses: {e.Message.TrimEnd('.')}");
        }
    }
}
