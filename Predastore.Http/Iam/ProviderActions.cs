using System.Xml.Linq;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.PolicyRows;
using Predastore.Http.Protocol;
using Predastore.Shards.Transport;

namespace Predastore.Http.Iam;

/// <summary>Providers of web identities (OpenID Connect).</summary>
internal static class ProviderActions
{
    /// <summary>The console offers a provider with this tag. Its value is the client id.</summary>
    public const string ConsoleTag = "console-client-id";

    private const int ProvidersMax = 100;
    private const int AudiencesMax = 100;
    private const int ThumbprintsMax = 5;
    private const int NameCharactersMax = 255;
    private const int CaCharactersMax = 32 << 10;

    public static readonly IReadOnlyDictionary<string, IamAction> All = new Dictionary<string, IamAction>(
        Named.Tagging("OpenIDConnectProvider", FindAsync))
    {
        ["CreateOpenIDConnectProvider"] = CreateAsync,
        ["GetOpenIDConnectProvider"] = async call =>
        {
            IdentityRow provider = await FindAsync(call);
            return
            [
                new XElement("Url", provider.Name), IamXml.Time("CreateDate", provider.CreatedMs),
                IamXml.List("ClientIDList", provider.Audiences, id => id), IamXml.List("ThumbprintList", provider.Thumbprints, print => print),
                provider.Tags.Count > 0 ? IamXml.Tags(provider.Tags) : null,
                provider.Ca.IsEmpty ? null : IamXml.List("CaList", Authorities(provider), name => name),
            ];
        },
        ["ListOpenIDConnectProviders"] = async call =>
        {
            call.Require(Arns.Of(IdentityType.IdentityProvider, call.Account, "", ""));
            return [IamXml.List("OpenIDConnectProviderList", await call.ReferringAsync(IdentityType.IdentityProvider, ""), provider => new XElement("Arn", Arns.Of(provider)))];
        },
        ["DeleteOpenIDConnectProvider"] = Named.Delete(FindAsync),
        ["AddClientIDToOpenIDConnectProvider"] = async call =>
        {
            IdentityRow provider = await FindAsync(call);
            string id = ClientId(call.Needed("ClientID"));
            if (provider.Audiences.Contains(id))
                return [];
            if (provider.Audiences.Count >= AudiencesMax)
                throw TooManyClients();
            provider.Audiences.Add(id);
            call.Put(provider);
            return [];
        },
        ["RemoveClientIDFromOpenIDConnectProvider"] = Named.Change(
            FindAsync, (call, provider) => provider.Audiences.Remove(call.Needed("ClientID"))),
        ["UpdateOpenIDConnectProviderThumbprint"] = Named.Change(FindAsync, (call, provider) =>
        {
            provider.Thumbprints.Clear();
            provider.Thumbprints.AddRange(Thumbprints(call));
        }),

        // AWS has no such action: it knows only public authorities and thumbprints.
        ["UpdateOpenIDConnectProviderCa"] = Named.Change(FindAsync, (call, provider) => provider.Ca = Ca(call)),
    };

    private static async Task<IdentityRow> FindAsync(IamCall call)
    {
        string arn = call.Needed("OpenIDConnectProviderArn");
        string prefix = Arns.Of(IdentityType.IdentityProvider, call.Account, "", "");
        return arn.StartsWith(prefix, StringComparison.Ordinal)
            ? await call.FindAsync(IdentityType.IdentityProvider, arn[prefix.Length..])
            : throw IamError.NoSuchEntity($"The OpenID Connect provider {arn}");
    }

    private static async Task<object?[]> CreateAsync(IamCall call)
    {
        if (!Urls.TryParse(call.Needed("Url"), out Uri? url) || (url.Scheme != "https" && !(url.Scheme == "http" && url.IsLoopback)) || url.Query.Length > 0)
            throw IamError.Invalid("Url must be the issuer URL, like https://login.example.org/realms/staff. "
                + "Plain HTTP is allowed on loopback only.");
        if (url.UserInfo.Length + url.Fragment.Length > 0 || url.AbsoluteUri.Length > NameCharactersMax)
            throw IamError.Invalid($"Url must have at most {NameCharactersMax} characters, and no user, password or fragment.");
        string name = url.GetComponents(UriComponents.Host | UriComponents.Port, UriFormat.Unescaped) + url.AbsolutePath.TrimEnd('/');
        call.Require(Arns.Of(IdentityType.IdentityProvider, call.Account, "", name));

        // Nodes fetch the provider's keys: whoever names an address makes them connect to it.
        if (call.Gate.Identities.File.FindAccount(call.Account) is not { IsAdmin: true })
            throw IamError.Denied(
                "Only an administrator account from the cluster file may add providers, because nodes connect to them.");
        await Named.RequireFreeAsync(call, IdentityType.IdentityProvider, name);
        if ((await call.ReferringAsync(IdentityType.IdentityProvider, "")).Count >= ProvidersMax)
            throw IamError.Limit($"Cannot exceed quota for OpenIdConnectProvidersPerAccount: {ProvidersMax}");
        IdentityRow provider = call.New(IdentityType.IdentityProvider, name, path: "");
        provider.Url = url.AbsoluteUri.TrimEnd('/');
        provider.Audiences.AddRange(call.Members("ClientIDList").Distinct().Select(ClientId));
        if (provider.Audiences.Count > AudiencesMax)
            throw TooManyClients();
        provider.Ca = Ca(call);
        provider.Thumbprints.AddRange(Thumbprints(call));
        provider.Tags.AddRange(call.Tags());
        if (call["Console"] is not null)
        {
            string client = provider.Audiences.FirstOrDefault() ?? throw IamError.Invalid(
                "The console needs a client id. Specify one with --client-id.");
            provider.Tags.Add(new Pair { Name = ConsoleTag, Value = client });
        }

        call.Put(provider);
        return [new XElement("OpenIDConnectProviderArn", Arns.Of(provider))];
    }

    private static IamError TooManyClients()
        => IamError.Limit($"Cannot exceed quota for ClientIdsPerOpenIdConnectProvider: {AudiencesMax}");

    private static string ClientId(string id) => id.Length is > 0 and <= NameCharactersMax && !id.Any(char.IsControl)
        ? id
        : throw IamError.Invalid($"A client id must be one line of 1 to {NameCharactersMax} characters.");

    private static IEnumerable<string> Authorities(IdentityRow provider) => PemText
        .Certificates(provider.Ca.ToStringUtf8(), "the CA")
        .Select(certificate => $"{certificate.Subject}, until {certificate.NotAfter.ToUniversalTime():u}");

    private static ByteString Ca(IamCall call)
    {
        if (call["Ca"] is not { } text)
            return ByteString.Empty;
        if (call.Gate.Store.FeatureLevel < Feature.ProviderCa)
        {
            throw new IamError("NotImplemented", 501,
                "The older nodes of this cluster do not support a custom CA for an identity provider. "
                    + "Run 's3d admin upgrade finish' first.");
        }

        return CertificatesOf(text);
    }

    /// <summary>Only the certificates of a CA are stored, because its file may have a private key as well.</summary>
    public static ByteString CertificatesOf(string text)
    {
        try
        {
            return text.Length <= CaCharactersMax
                ? ByteString.CopyFromUtf8(PemText.Certificates(text, "The CA").ExportCertificatePems())
                : throw IamError.Invalid($"The CA must have at most {CaCharactersMax} characters. Leave other CAs out.");
        }
        catch (InvalidDataException error)
        {
            throw IamError.Invalid(error.Message + ".");
        }
    }

    private static string[] Thumbprints(IamCall call)
    {
        string[] prints = [.. call.Members("ThumbprintList")];
        return prints.Length <= ThumbprintsMax && prints.All(print => print.Length == 40 && print.All(char.IsAsciiHexDigit))
            ? prints
            : throw IamError.Invalid($"ThumbprintList must have at most {ThumbprintsMax} SHA-1 hashes of certificates, each of 40 hex digits.");
    }
}
