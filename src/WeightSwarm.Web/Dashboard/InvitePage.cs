using QRCoder;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard;

/// <summary>Renders an invite as text, as a command and as a QR code. Only for users who may make changes.</summary>
internal static class InvitePage
{
    public static DashboardPage Render(InviteReply reply) => new("Invite", Html.Of($"""
        <h1 class="title">Your invite</h1>
        <div class="stack"><section class="card" aria-label="Invite">
        <p>{(reply.Secret
            ? "This invite is a secret: whoever has it can join your private network and fetch every model, and it "
                + "cannot be revoked. Send it privately, and only to people you trust."
            : "Send it to someone at another location. Your network is public, so the invite is not a secret.")}</p>
        {(reply.Warning.Length == 0 ? Html.None
            : Html.Of($"""<p class="why">{reply.Warning.Replace('`', '"')}</p>"""))}
        <div class="invitation">{RenderQrCode(reply.Invite)}<div>
        <textarea class="invite" readonly rows="5" aria-label="The invite">{reply.Invite}</textarea>
        <button type="button" class="scripted" data-copy>Copy invite</button></div></div>
        <p>They paste it into {ShellCommandMarkup.Inline("`sudo weightswarm setup`")} or their dashboard, or run:</p>
        {ShellCommandMarkup.Line($"weightswarm network join {reply.Invite}"
            + (reply.At.Length == 0 ? "" : $" --at {ShellQuoting.Quote(reply.At)}"))}
        </section>
        <p><a href="/">Back to the overview</a></p></div>
        """));

    // Inline, so that no URL serves the invite. Black on white in both colour schemes, as scanners expect.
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
