using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Events;

namespace Predastore.Http.Admin.Alerts;

/// <summary>The address of an SMTP server.</summary>
/// <param name="Host">A name or an IP address.</param>
/// <param name="Port">By default 25, or 465 with TLS from the start.</param>
/// <param name="BeginsWithTls">True for <c>smtps://</c>.</param>
/// <param name="AsWebhook">The same server as an address for the rules of event targets.</param>
public sealed record MailServer(string Host, int Port, bool BeginsWithTls, string AsWebhook)
{
    /// <exception cref="AdminException">The message does not repeat the address, because it may hold a password.</exception>
    public static MailServer Parse(string address)
    {
        var malformed = new AdminException(
            AdminFault.Invalid,
            "The address must have the form smtp://HOST[:PORT], or begin with smtps:// for TLS from the start. "
            + "Specify a user and a password as user and secret.");
        if (address.TrimEnd('/').Split("://", 2) is not [("smtp" or "smtps") and var scheme, var place]
            || place.AsSpan().ContainsAny("/?@"))
            throw malformed;
        try
        {
            Uri server = TargetAddress.Parse(TargetKind.Webhook, $"https://{place}").Servers[0];
            bool hasPort = place.LastIndexOf(':') > place.LastIndexOf(']') && !place.EndsWith(':');
            return new(
                server.IdnHost, hasPort ? server.Port : scheme == "smtps" ? 465 : 25, scheme == "smtps", $"https://{place}");
        }
        catch (AdminException)
        {
            throw malformed;
        }
    }
}
