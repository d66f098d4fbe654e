using System.CommandLine;
using Predastore.Http.Admin.Remotes;
using static Predastore.Host.Commands.Admin.EventTargetCommand;

namespace Predastore.Host.Commands.Admin.Remotes;

/// <summary>The flags that name the proxy of a remote.</summary>
/// <param name="description">Of <c>--proxy</c>.</param>
internal sealed class ProxyFlags(string description)
{
    private readonly Option<string> _address = Flag("--proxy", "URL", description);
    private readonly Option<string> _credentials = Flag("--proxy-credentials-file", "FILE", "A file with USER:PASSWORD.");
    private readonly Option<string> _ca = Flag(
        "--proxy-ca", "FILE", "The CA of an https:// proxy (PEM). Default: the system trust store.");

    public Option[] Options => [_address, _credentials, _ca];

    /// <summary>Null if none of them is given.</summary>
    public ProxyChange? Read(ParseResult flags)
    {
        var proxy = new ProxyChange(flags.GetValue(_address), Content(flags, _credentials), Content(flags, _ca));
        return proxy is { Address: null, Credentials: null, Ca: null } ? null : proxy;
    }
}
