using System.CommandLine;
using Predastore.Http.Admin.Traces;
using static Predastore.Host.Commands.Admin.Identities.IdentityVerb;

namespace Predastore.Host.Commands.Admin;

/// <summary>The options of <c>s3d admin trace</c> that select requests by caller and resource.</summary>
internal sealed class TraceOptions
{
    private readonly Option<bool> _denied = CommonOptions.Switch("--denied", "Show only denied requests.");

    private readonly Option<string?> _bucket = Optional("--bucket", "Show only requests to this bucket.", "BUCKET"),
        _prefix = Optional("--prefix", "Show only requests to object keys with this prefix.", "TEXT"),
        _user = Optional("--user", "Show only requests of this user or role session: a name, an ARN, or 'root'."),
        _key = Optional("--key-id", "Show only requests with this access key.", "ID"),
        _operation = Optional("--operation", "Show only this operation, such as PutObject.");

    public void AddTo(Command command)
    {
        foreach (Option option in (Option[])[_denied, _bucket, _prefix, _user, _key, _operation])
            command.Options.Add(option);
    }

    /// <summary>Null if none of the options is given.</summary>
    public TraceMatch? Read(ParseResult flags)
    {
        var match = new TraceMatch(
            flags.GetValue(_denied), flags.GetValue(_bucket), flags.GetValue(_prefix), flags.GetValue(_user),
            flags.GetValue(_key), flags.GetValue(_operation));
        return match == new TraceMatch() ? null : match;
    }
}
