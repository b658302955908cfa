using System.Net.Mail;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.State.Store;

/// <summary>The way a notification is delivered.</summary>
public enum NotificationChannel
{
    /// <summary>A local program is run.</summary>
    Command,
    /// <summary>A URL is called.</summary>
    Webhook,
    /// <summary>A mail is handed to this machine's mail server.</summary>
    Mail,
}

/// <summary>A recipient of problem notifications.</summary>
/// <param name="Address">A program's path, an http:// or https:// URL, or a mail address.</param>
/// <param name="IsHeartbeat">Whether it receives a heartbeat every few minutes instead of problems. A missed heartbeat
/// shows that the node is down.</param>
public sealed record NotificationRecipient(string Address, bool IsHeartbeat = false)
{
    private const int MaxLength = 2000;

    /// <summary>The delivery method, derived from the form of the address.</summary>
    public NotificationChannel Kind => Address.StartsWith('/') ? NotificationChannel.Command
        : Address.Contains("://", StringComparison.Ordinal) ? NotificationChannel.Webhook : NotificationChannel.Mail;

    /// <summary>The address for display. A webhook's path is removed because it contains a secret.</summary>
    internal string Name => Kind == NotificationChannel.Webhook && new Uri(Address) is var url
        ? $"{url.Scheme}://{url.Authority}/…" : Address;

    /// <summary>The full address with a webhook's password masked. Show it only to the node's owner.</summary>
    public string MaskedAddress => UrlPasswordRedactor.Mask(Address);

    /// <summary>Parses an address; returns null if it is invalid.</summary>
    public static NotificationRecipient? Parse(string text, bool isHeartbeat = false)
    {
        var receiver = new NotificationRecipient(text.Trim(), isHeartbeat);
        if (receiver.Address.Length > MaxLength || receiver.Address.Any(char.IsControl)) return null;
        var isValid = receiver.Kind switch
        {
            NotificationChannel.Command => receiver.Address.Length > 1,
            NotificationChannel.Webhook => Uri.TryCreate(receiver.Address, UriKind.Absolute, out var url)
                && url.Scheme is "http" or "https" && url.Host.Length > 0,
            _ => MailAddress.TryCreate(receiver.Address, out var mail) && mail.Address == receiver.Address,
        };
        return isValid ? receiver : null;
    }
}
