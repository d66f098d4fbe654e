namespace Predastore.Http.Auth;

/// <summary>
/// A Host header on its way from a client: SDKs sign <c>store.example</c> and the HTTP library below them sends <c>store.example:443</c>, or the
/// other way round; others write the name in capitals or with the dot of the root. All of these name the same host.
/// </summary>
internal static class SignedHost
{
    private static readonly string[] DefaultPorts = [":443", ":80"];

    /// <summary>What the client may have signed, as it was sent first.</summary>
    public static IEnumerable<string> Readings(string sent)
    {
        // Nearly every request ends here.
        yield return sent;
        int colon = sent.LastIndexOf(':');
        bool hasPort = colon >= 0 && !sent.EndsWith(']');
        string name = hasPort ? sent[..colon] : sent;
        string port = hasPort ? sent[colon..] : "";
        string[] ports = port.Length == 0 ? ["", .. DefaultPorts] : DefaultPorts.Contains(port) ? [port, ""] : [port];
        string bare = name.TrimEnd('.');
        var readings = new HashSet<string> { sent };
        foreach (string form in (string[])[name, bare, name.ToLowerInvariant(), bare.ToLowerInvariant()])
        {
            foreach (string end in ports)
            {
                if (readings.Add(form + end))
                    yield return form + end;
            }
        }
    }
}
