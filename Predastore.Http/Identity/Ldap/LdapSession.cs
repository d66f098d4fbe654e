using System.DirectoryServices.Protocols;
using System.Formats.Asn1;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Predastore.Http.Outbound;
using Predastore.Http.Protocol;
using IdentityRow = Predastore.Actors.Metadata.IdentityRow;

namespace Predastore.Http.Identity.Ldap;

/// <summary>
/// One connection to the directory. Every method blocks, so it runs on a thread of <see cref="LdapWorkers"/>. Every step has a
/// timeout, and throws <see cref="LdapStepException"/> unless its response is complete.
/// </summary>
internal sealed class LdapSession(IdentityRow provider, string lookupPassword, Action<string>? passed, CancellationToken cancel)
    : IDisposable
{
    /// <summary>The most results of a search. Twenty users with this many groups still fit into one metadata response.</summary>
    public const int EntriesMax = 900;

    public static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(10);

    private const int InvalidCredentials = 49;

    private readonly LdapTunnel _tunnel = new(provider);
    private readonly CancellationTokenSource _deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
    private LdapConnection? _connection;

    /// <summary>True once a timeout has closed the connection.</summary>
    public bool HasTimedOut => _deadline.IsCancellationRequested;

    public void Open()
    {
        Step("load library", LdapLibrary.Load);
        Step("connect", () => _tunnel.ConnectAsync(_deadline.Token).GetAwaiter().GetResult());
        if (provider.Ldap.Tls != LdapProvider.TlsOff)
            Step("TLS", () => _tunnel.EncryptAsync(_deadline.Token).GetAwaiter().GetResult());
        Step("lookup bind", () =>
        {
            _connection = new LdapConnection(new LdapDirectoryIdentifier("127.0.0.1", _tunnel.Listen()))
            {
                AutoBind = false,
                SessionOptions = { ProtocolVersion = 3, ReferralChasing = ReferralChasingOptions.None },
            };
            _deadline.Token.Register(_tunnel.Abort);
            Bind("cn=relay", _tunnel.Password);
            Bind(provider.Ldap.BindDn, lookupPassword);
        });
    }

    /// <summary>Checks a user's password. After true, the connection has the permissions of the lookup account again.</summary>
    public bool HasPassword(string dn, string password)
    {
        // A bind without a password succeeds as an anonymous one, and libldap ends a password at the first NUL.
        if (password.Length == 0 || password.Contains('\0', StringComparison.Ordinal))
            return false;
        bool isRight = false;
        Step("user bind", () => isRight = TryBind(dn, password));
        if (isRight)
            Step("lookup bind", () => Bind(provider.Ldap.BindDn, lookupPassword));
        return isRight;
    }

    /// <summary>The entry of a DN; null if there is none.</summary>
    public SearchResultEntry? Read(string step, string dn, params string[] attributes)
        => Send(step, new SearchRequest(dn, "(objectClass=*)", SearchScope.Base, attributes))?.FirstOrDefault();

    /// <summary>True if an entry exists, and does not match a filter.</summary>
    public bool Mismatches(string step, string dn, string filter, params string[] attributes)
        => Send(step, new SearchRequest(dn, filter, SearchScope.Base, attributes)) is [];

    /// <summary>All entries below some base DNs that match a filter.</summary>
    public List<SearchResultEntry> Search(string step, IEnumerable<string> bases, string filter, params string[] attributes) =>
    [
        .. bases.SelectMany(dn => Send(step, new SearchRequest(dn, filter, SearchScope.Subtree, attributes))
                ?? throw new LdapStepException(step, $"the base DN {dn} does not exist, or the lookup account cannot see it"))
            .DistinctBy(entry => entry.DistinguishedName),
    ];

    public void Dispose()
    {
        _connection?.Dispose();
        _deadline.Dispose();
        _tunnel.Dispose();
    }

    private void Bind(string dn, string password)
    {
        _connection!.AuthType = dn.Length > 0 ? AuthType.Basic : AuthType.Anonymous;
        _connection.Bind(new NetworkCredential(dn, password));
    }

    private bool TryBind(string dn, string password)
    {
        try
        {
            Bind(dn, password);
            return true;
        }
        catch (Exception error) when (error is LdapException { ErrorCode: InvalidCredentials } or DirectoryOperationException)
        {
            // Servers have several result codes for a locked account, and none may show that the user exists.
            return false;
        }
    }

    private List<SearchResultEntry>? Send(string step, SearchRequest request)
    {
        List<SearchResultEntry>? entries = null;
        request.SizeLimit = EntriesMax;
        Step(step, () =>
        {
            try
            {
                var response = (SearchResponse)_connection!.SendRequest(request);
                entries = response.ResultCode == ResultCode.Success
                    ? [.. response.Entries.Cast<SearchResultEntry>()]
                    : throw new IOException($"{request.DistinguishedName} is on another server, and referrals are not followed");
            }
            catch (DirectoryOperationException error) when (error.Response?.ResultCode == ResultCode.NoSuchObject)
            {
                entries = null;
            }
        });
        return entries;
    }

    private void Step(string step, Action run)
    {
        try
        {
            _deadline.CancelAfter(StepTimeout);
            _deadline.Token.ThrowIfCancellationRequested();
            run();
            passed?.Invoke(step);
        }
        catch (Exception error) when (error is DirectoryException or IOException or SocketException or AuthenticationException
            or OutboundRefusedException or AsnContentException or OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            throw new LdapStepException(step, HasTimedOut
                ? $"no response within {StepTimeout.TotalSeconds} s"
                : SafeText.Line(error.GetBaseException().Message).TrimEnd('.'));
        }
    }
}
