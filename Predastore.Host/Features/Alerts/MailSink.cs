using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using MailKit;
using MailKit.Net.Smtp;
using MailKit.Security;
using MimeKit;
using Predastore.Actors.Events;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Alerts;
using Predastore.Http.Outbound;

namespace Predastore.Host.Features.Alerts;

/// <summary>
/// Sends plain-text mail. A password is never sent without TLS. One recipient that the server refuses does not keep the mail
/// from the others.
/// </summary>
/// <param name="target">The server and the recipients.</param>
/// <param name="password">Empty if there is no user.</param>
/// <param name="refused">Gets a reason for each recipient that the server refuses.</param>
internal sealed class MailSink(AlertTargetRow target, string password, Action<string> refused) : IEventSink
{
    public int MessagesMax => 1;

    /// <summary>The key of the message is the subject, and its body the text.</summary>
    public async Task SendAsync(EventMessage message, CancellationToken cancel)
    {
        TargetRow connection = target.Connection;
        var server = MailServer.Parse(connection.Address);
        SecureSocketOptions security = server.BeginsWithTls ? SecureSocketOptions.SslOnConnect
            : connection is { User: "", Ca: "" } ? SecureSocketOptions.None : SecureSocketOptions.StartTls;
        using var client = new Client(HttpHandlers.TrustOf(connection.Ca))
        {
            ServerCertificateValidationCallback = HttpHandlers.RequireValid("--target-ca"),
            CheckCertificateRevocation = false,
        };
        using MimeMessage mail = MailOf(message);
        try
        {
            await client.ConnectAsync(server.Host, server.Port, security, cancel);
        }
        catch (SslHandshakeException error) when (error.InnerException is { } cause)
        {
            // The library's own message is a page of possible reasons.
            throw new IOException("the TLS handshake failed", cause);
        }

        if (connection.User.Length > 0)
            await client.AuthenticateAsync(connection.User, password, cancel);
        await client.SendAsync(new Request(mail, refused), cancel);

        // The server has the mail, however the goodbye ends.
        await client.DisconnectAsync(quit: true, cancel).WaitAsync(TimeSpan.FromSeconds(1), cancel)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private MimeMessage MailOf(EventMessage message)
    {
        var mail = new MimeMessage
        {
            Subject = message.Key,
            MessageId = $"{message.Id}@{target.From.Split('@')[1]}",
            Body = new TextPart("plain") { Text = System.Text.Encoding.UTF8.GetString(message.Body) + "\n" },
        };
        mail.From.Add(new MailboxAddress("Predastore", target.From));
        mail.To.AddRange(target.To.Select(to => new MailboxAddress("", to)));
        mail.Headers.Add("Auto-Submitted", "auto-generated");
        return mail;
    }

    private sealed class Client(X509ChainPolicy? trust) : SmtpClient
    {
        protected override SslClientAuthenticationOptions GetSslClientAuthenticationOptions(
            string host, RemoteCertificateValidationCallback remoteCertificateValidationCallback)
        {
            SslClientAuthenticationOptions options =
                base.GetSslClientAuthenticationOptions(host, remoteCertificateValidationCallback);
            options.CertificateChainPolicy = trust;
            return options;
        }
    }

    private sealed class Request(MimeMessage mail, Action<string> refused) : SmtpSendRequest(mail)
    {
        private string _lastRefusal = "";

        public override void OnRecipientNotAccepted(MailboxAddress recipient, SmtpResponse response)
            => refused(_lastRefusal = $"the mail server refuses the recipient {recipient.Address}: {response.ResponseText}");

        public override void OnNoRecipientsAccepted() => throw new IOException(_lastRefusal);
    }
}
