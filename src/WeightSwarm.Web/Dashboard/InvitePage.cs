using QRCoder;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard;

/// <summary>Renders an invite as text, as a command and as a QR code. Only for users who may make changes.</summary>
internal static class InvitePage
{
    /// <summary>Renders an invite, with a further address of this node if the owner has typed one.</summary>
    public static DashboardPage Render(InviteReply reply, string typed)
    {
        try
        {
            return RenderInvite(typed.Length == 0 ? reply : AddAddress(reply, ParseAddress(typed)), typed);
        }
        catch (CommandException e)
        {
            return RenderInvite(reply, typed) with { Problem = e };
        }
    }

    /// <summary>Parses HOST:PORT, or a host with the default gossip port.</summary>
    public static HostAndPort ParseAddress(string text) =>
        HostAndPort.ParseNode(text)
        ?? throw new CommandException(
            ErrorCode.BadAddress,
            $"'{text}' is not a node's address: write HOST:PORT, such as nas.example.org:6890 or 203.0.113.7:6890");

    // An invite holds only IP addresses, so a host name travels beside it.
    private static InviteReply AddAddress(InviteReply reply, HostAndPort address)
    {
        if (address.EndPoint is not { } first) return new InviteReply(reply) { At = $"{address}", Warning = "" };
        var invite = NetworkInvite.Parse(reply.Invite, out _)!;
        invite = invite with { Addresses = [.. invite.Addresses.Prepend(first).Distinct()] };
        return new InviteReply(reply) { Invite = $"{invite}", Warning = "" };
    }

    private static string GetText(InviteReply reply) =>
        reply.At.Length == 0 ? reply.Invite : $"{reply.Invite} --at {ShellQuoting.Quote(reply.At)}";

    private static DashboardPage RenderInvite(InviteReply reply, string typed) => new("Invite", Html.Of($"""
        <h1 class="title">Your invite</h1>
        <div class="stack"><section class="card" aria-label="Invite">
        <p>{(reply.Secret
            ? "This invite is a secret: whoever has it can join your private network and fetch every model, and it "
                + "cannot be revoked. Send it privately, and only to people you trust."
            : "Send it to someone at another location. Your network is public, so the invite is not a secret.")}</p>
        {(reply.Warning.Length == 0 ? Html.None
            : Html.Of($"""<p class="why">{reply.Warning.Replace('`', '"')}</p>"""))}
        <div class="invitation">{RenderQrCode(GetText(reply))}<div>
        <textarea class="invite" readonly rows="5" aria-label="The invite">{GetText(reply)}</textarea>
        <button type="button" class="scripted" data-copy>Copy invite</button></div></div>
        <p>They paste it into {ShellCommandMarkup.Inline("`sudo weightswarm setup`")} or their dashboard, or run:</p>
        {ShellCommandMarkup.Line($"weightswarm network join {GetText(reply)}")}
        </section>
        {Html.Card("address", "Is the address wrong?", "", $"""
            <p>This node found these addresses for the invite: {string.Join(", ", reply.Addresses.DefaultIfEmpty(
                "none"))}. If your friend cannot reach them, add the public address or host name of your router, with
            the port that it forwards to this node. Then send the invite above.</p>
            {DashboardActionControls.Owner.Form("invite", "Use this address", command: "",
                DashboardActionControls.Field("at", "Address of this node", typed, "HOST:PORT"))}
            """)}
        <p><a href="/">Back to the overview</a></p></div>
        """));

    // Inline, so that no image URL has the invite. Black on white in both colour schemes, as scanners expect.
    private static Html RenderQrCode(string text)
    {
        using var code = QRCodeGenerator.GenerateQrCode(text, QRCodeGenerator.ECCLevel.M);
        var size = code.ModuleMatrix.Count;
        var dark = Enumerable.Range(0, size * size).Where(at => code.ModuleMatrix[at / size][at % size]);
        return Html.Of($"""
            <svg class="qr" role="img" aria-label="QR code" viewBox="0 0 {size} {size}" shape-rendering="crispEdges">
            <rect width="{size}" height="{size}" fill="#fff"/>
            <path d="{Html.Each(dark, at => Html.Of($"M{at % size} {at / size}h1v1h-1z"))}"/></svg>
            """);
    }
}
