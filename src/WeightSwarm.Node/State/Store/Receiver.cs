using System.Net.Mail;

namespace WeightSwarm.Node.State.Store;

/// <summary>How somebody is told.</summary>
public enum ReceiverKind
{
    /// <summary>A program of this machine is run.</summary>
    Command,
    /// <summary>An address on the web is called.</summary>
    Webhook,
    /// <summary>A mail is given to this machine's mail server.</summary>
    Mail,
}

/// <summary>Who is told when something is wrong.</summary>
/// <param name="Address">The path of a program, an address that begins with http:// or https://, or one of
/// mail.</param>
/// <param name="IsForLife">Instead of troubles it gets a sign of life every few minutes: who misses that knows that the
/// node is down.</param>
internal sealed record Receiver(string Address, bool IsForLife = false)
{
    private const int MaxLength = 2000;

    /// <summary>As the form of the address says.</summary>
    public ReceiverKind Kind => Address.StartsWith('/') ? ReceiverKind.Command
        : Address.Contains("://", StringComparison.Ordinal) ? ReceiverKind.Webhook : ReceiverKind.Mail;

    /// <summary>What others may read of it: behind the host of a webhook stands what only its owner should
    /// know.</summary>
    public string Name => Kind == ReceiverKind.Webhook && new Uri(Address) is var url
        ? $"{url.Scheme}://{url.Authority}/…" : Address;

    /// <summary>Reads one; null: the text is none.</summary>
    public static Receiver? Parse(string text, bool isForLife = false)
    {
        var receiver = new Receiver(text.Trim(), isForLife);
        if (receiver.Address.Length > MaxLength || receiver.Address.Any(char.IsControl)) return null;
        var isOne = receiver.Kind switch
        {
            ReceiverKind.Command => receiver.Address.Length > 1,
            ReceiverKind.Webhook => Uri.TryCreate(receiver.Address, UriKind.Absolute, out var url)
                && url.Scheme is "http" or "https" && url.Host.Length > 0,
            _ => MailAddress.TryCreate(receiver.Address, out var mail) && mail.Address == receiver.Address,
        };
        return isOne ? receiver : null;
    }
}
