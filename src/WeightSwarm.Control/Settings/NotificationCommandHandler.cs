using Grpc.Core;
using WeightSwarm.Control.Server;
using WeightSwarm.Node.Monitoring.Notifications;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Settings;

/// <summary>Handles <c>notify</c>, which manages the recipients of notifications.</summary>
public sealed class NotificationCommandHandler(
    NodeStore store, NotificationReceivers receivers, NotificationSender sender,
    NotificationFailureTracker failures) : IControlHandler
{
    private const int MaxReceivers = 32;

    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs =>
    [
        new("ShowReceivers", Show),
        new("AddReceiver", (AddReceiverRequest request, ServerCallContext call) =>
            Task.FromResult(Add(request, CallingUnixUserResolver.FromContext(call)?.Id))),
        new("RemoveReceiver", Remove),
        new("TestReceivers", TestAsync),
    ];

    /// <summary>Lists the recipients, with their passwords masked.</summary>
    public ReceiversReply Show() => BuildReply(receivers.GetAll().Select(MapReceiver));

    /// <summary>Adds a recipient. <paramref name="user"/> is the caller's Unix user id; null if unknown.</summary>
    public ReceiversReply Add(AddReceiverRequest request, uint? user)
    {
        var receiver = NotificationRecipient.Parse(request.Address, request.ForLife) ?? throw new CommandException(
            ErrorCode.BadReceiver,
            $"cannot send notifications to '{UrlPasswordRedactor.Mask(request.Address)}': give a mail address, a " +
            "webhook that starts with https://, or the absolute path of a program");
        if (request.ForLife && receiver.Kind != NotificationChannel.Webhook)
            throw new CommandException(
                ErrorCode.BadReceiver, "heartbeats can only be sent to webhooks: give a URL that starts with https://");
        if (receiver.Kind == NotificationChannel.Command && user is not 0 && user != FileOwner.CurrentUserId)
            throw new CommandException(
                ErrorCode.NotPermitted,
                $"the program would run as '{Environment.UserName}', so only that user and root may add it: use sudo");
        if (sender.GetFault(receiver) is { } fault) throw new CommandException(ErrorCode.BadReceiver, fault);
        var existing = store.Notifications.ListRecipients().ToLookup(r => r.MaskedAddress == receiver.MaskedAddress);
        if (existing[false].Count() >= MaxReceivers)
            throw new CommandException(
                ErrorCode.TooManyReceivers,
                $"there are already {MaxReceivers} recipients: remove one with `weightswarm notify remove ADDRESS`");
        store.Notifications.Add(receiver);
        // A new password replaces the old one, since the two would be listed alike.
        foreach (var old in existing[true].Where(r => r.Address != receiver.Address)) Forget(old);
        return Show();
    }

    /// <summary>Removes a recipient, unless the configuration defines it.</summary>
    public ReceiversReply Remove(RemoveReceiverRequest request)
    {
        var receiver = Find(request.Address);
        if (receivers.GetConfigured().Any(r => r.Address == receiver.Address))
            throw new CommandException(
                ErrorCode.IsConfigured,
                $"{receiver.MaskedAddress} comes from the configuration: remove it with `{Setting.ConfigCommand} " +
                $"unset {(receiver.IsHeartbeat ? SettingTable.NotifyAlive : SettingTable.NotifyTo).Name} ADDRESS`; " +
                "`weightswarm config` shows where it is defined");
        Forget(receiver);
        return Show();
    }

    /// <summary>Sends a test message to one recipient, or to all.</summary>
    public async Task<ReceiversReply> TestAsync(TestReceiversRequest request, CancellationToken cancellation)
    {
        var targets = request.Address.Length == 0 ? receivers.GetAll() : [Find(request.Address)];
        return BuildReply(await Task.WhenAll(targets.Select(async receiver =>
        {
            var notice = receiver.IsHeartbeat
                ? Notification.CreateHeartbeat(RecipientNotifier.GetOwnName(store))
                : Notification.CreateTest(RecipientNotifier.GetOwnName(store));
            var delivery = await sender.SendAsync(receiver, notice, cancellation);
            // Clear the backoff, so that pending notifications go out at the next check.
            if (delivery.IsDelivered) failures.Forget(receiver.Address);
            store.Notifications.SetTestFailure(receiver.Address, delivery.IsDelivered ? null : delivery.Detail);
            var info = MapReceiver(receiver);
            info.Answer = delivery.Detail;
            info.Problem = delivery.IsDelivered ? "" : delivery.Detail;
            return info;
        })));
    }

    private void Forget(NotificationRecipient receiver)
    {
        store.Notifications.Remove(receiver.Address);
        failures.Forget(receiver.Address);
    }

    private NotificationRecipient Find(string text)
    {
        var all = receivers.GetAll();
        var found = all.Where(receiver => receiver.Address == text).ToList();
        if (found.Count == 0) found = [.. all.Where(receiver => receiver.MaskedAddress == text).Take(1)];
        if (found.Count == 0)
            found = [.. all.Where(r => r.MaskedAddress.Contains(text, StringComparison.OrdinalIgnoreCase))];
        return found.Count == 1 ? found[0] : throw new CommandException(
            ErrorCode.NoSuchReceiver,
            $"{(found.Count == 0 ? "no" : "more than one")} recipient matches " +
            $"'{UrlPasswordRedactor.Mask(text)}': `weightswarm notify` lists the addresses");
    }

    private ReceiverInfo MapReceiver(NotificationRecipient receiver) => new()
    {
        Address = receiver.MaskedAddress,
        Kind = receiver.Kind switch
        {
            NotificationChannel.Command => "command",
            NotificationChannel.Webhook => "webhook",
            _ => "mail",
        },
        ForLife = receiver.IsHeartbeat,
        IsConfigured = receivers.GetConfigured().Any(r => r.Address == receiver.Address),
        ToldMs = (ulong)store.Notifications.GetHistory(receiver.Address).SentMs,
        Problem = failures.FindFailure(receiver.Address)?.Problem
            ?? (store.Notifications.FindTestFailure(receiver.Address) is { } failed
                ? $"the test message was not delivered ({failed})" : ""),
    };

    private static ReceiversReply BuildReply(IEnumerable<ReceiverInfo> infos) => new() { Receivers = { infos } };
}
