using System.Collections.Frozen;
using System.Text;
using System.Xml;
using System.Xml.Linq;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Iam;

/// <summary>The query APIs of IAM and STS, on the port of S3: <c>POST /</c> with a form that names an action.</summary>
/// <param name="gate">The services of the node.</param>
/// <param name="unsigned">Admits a large form, which must be read before its signature can be checked.</param>
/// <param name="signed">Admits a listing.</param>
/// <param name="log">Gets the failures.</param>
internal sealed partial class IdentityDoor(Gate gate, RequestAdmission unsigned, RequestAdmission signed, ILogger log)
{
    /// <summary>Largest form, in bytes.</summary>
    private const int BodyBytesMax = 256 << 10;
    private const string FormType = "application/x-www-form-urlencoded";

    private static readonly XNamespace Iam = "https://iam.amazonaws.com/doc/2010-05-08/";
    private static readonly XNamespace Sts = "https://sts.amazonaws.com/doc/2011-06-15/";

    private readonly IamApi _api = new(gate);
    private readonly StsActions _sts = new(new WebIdentities(gate.Store, gate.Time, log), new LdapSignIn(gate));

    /// <summary>True for a request that is for this door and no operation of S3.</summary>
    public static bool IsFor(HttpRequest request, RawTarget target, ResourceName name)
        => name.Bucket.Length == 0 && HttpMethods.IsPost(request.Method)
            && (request.ContentType?.StartsWith(FormType, StringComparison.OrdinalIgnoreCase) == true || target.Has("Action"));

    /// <summary>Answers a call.</summary>
    public async Task HandleAsync(HttpContext http, RawTarget target, string id)
    {
        XNamespace ns = Iam;
        try
        {
            using RequestMemory? document =
                await unsigned.EnterCallAsync(lists: false, RequestAdmission.BodyBytesOf(http), http.RequestAborted);
            byte[] body = await ReadAsync(http);
            FrozenDictionary<string, string> form = Parse(target, body);
            string action = form.GetValueOrDefault("Action", "");
            RequestRecord.Of(http)?.Call = AuditedCall.OfIam(action, form);
            bool isSts = StsActions.Names.Contains(action)
                || (form.GetValueOrDefault("Version") == StsActions.Version && !IamActions.All.ContainsKey(action));
            ns = isSts ? Sts : Iam;
            if (isSts && !StsActions.Names.Contains(action))
                throw new IamError("InvalidAction", 400,
                    $"The STS action {action} is not supported. Supported actions: "
                        + $"{string.Join(", ", StsActions.Names.Order())}.");
            AccessKey? key = StsActions.IsUnsigned(action) ? null : await AuthenticateAsync(http, target, body, isSts ? "sts" : "iam");
            RequestRecord.Of(http)?.Caller = key;
            bool lists = action.StartsWith("List", StringComparison.Ordinal);
            using RequestMemory? page = await signed.EnterCallAsync(lists, length: 0, http.RequestAborted);
            IamCaller caller = CallerOf(http, key, id);
            object?[] content = isSts
                ? await _sts.RunAsync(_api, caller, action, form, http.RequestAborted)
                : await _api.RunAsync(caller, action, form, http.RequestAborted);

            // The logs name the person who has signed in, however the login name was spelled.
            if (action == LdapSignIn.Action && content is [XElement issued])
            {
                RequestRecord.Of(http)?.Caller = await gate.Identities.FindCallerAsync(
                    issued.Element("AccessKeyId")?.Value, issued.Element("SessionToken")?.Value, http.RequestAborted);
            }

            var answer = new XElement(action + "Response");

            // Programs look for the result of an action by its name, where the API has one.
            if (content.Length > 0 || action == "UpdateRole")
                answer.Add(new XElement(action + "Result", content));
            answer.Add(new XElement("ResponseMetadata", new XElement("RequestId", id)));
            await WriteAsync(http, StatusCodes.Status200OK, answer, ns);
        }
        catch (Exception error) when (Translate(error) is { } refusal)
        {
            RequestRecord.Of(http)?.Trace?.Denial ??= refusal.Message;
            if (refusal.Status >= StatusCodes.Status500InternalServerError)
                LogFailed(log, id, refusal.Code, error.Message);
            var answer = new XElement("ErrorResponse",
                new XElement("Error", new XElement("Type", refusal.Status < 500 ? "Sender" : "Receiver"), new XElement("Code", refusal.Code), new XElement("Message", refusal.Message)),
                new XElement("RequestId", id));
            await WriteAsync(http, refusal.Status, answer, ns);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Request {Id} to the IAM API failed ({Code}): {Reason}")]
    private static partial void LogFailed(ILogger log, string id, string code, string reason);

    private static async Task<byte[]> ReadAsync(HttpContext http)
    {
        if (http.Request.ContentLength > BodyBytesMax)
            throw IamError.Invalid($"The form must have at most {BodyBytesMax} bytes.");
        using var body = new MemoryStream();
        byte[] buffer = new byte[16 << 10];
        for (int read; (read = await http.Request.Body.ReadAsync(buffer, http.RequestAborted)) > 0;)
        {
            body.Write(buffer, 0, read);
            if (body.Length > BodyBytesMax)
                throw IamError.Invalid($"The form must have at most {BodyBytesMax} bytes.");
        }

        return body.ToArray();
    }

    private static FrozenDictionary<string, string> Parse(RawTarget target, byte[] body)
    {
        var form = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (QueryParameter parameter in target.Parameters)
            form[parameter.Name] = parameter.Value;
        using var reader = new FormReader(Encoding.UTF8.GetString(body)) { ValueCountLimit = 4096, KeyLengthLimit = 1024, ValueLengthLimit = BodyBytesMax };
        try
        {
            foreach ((string name, Microsoft.Extensions.Primitives.StringValues value) in reader.ReadForm())
                form[name] = value.ToString();
        }
        catch (InvalidDataException error)
        {
            throw IamError.Invalid(error.Message);
        }

        return form.ToFrozenDictionary(StringComparer.Ordinal);
    }

    /// <summary>What a caller is told of a failure; null for a bug.</summary>
    public static IamError? Translate(Exception error) => error switch
    {
        IamError refusal => refusal,
        S3Exception { Error.Code: "InvalidAccessKeyId" } => new IamError("InvalidClientTokenId", 403, "The security token included in the request is invalid."),
        S3Exception { Error.Code: "AccessDenied" } known => new IamError("MissingAuthenticationToken", 403, known.Error.Message),
        S3Exception { Error.Code: "AuthorizationHeaderMalformed" } known => new IamError("IncompleteSignature", 400, known.Error.Message),
        S3Exception known => new IamError(known.Error.Code, known.Error.Status, known.Error.Message),

        // The SDKs repeat a call after 500 to 504, and a second CreateAccessKey would leave a key that nobody has seen.
        StoreException { Failure: StoreFailure.Unknown } store
            => new IamError("OutcomeUnknown", 409, $"{store.Message} Check whether the change was made before you repeat it."),
        StoreException store => new IamError("ServiceUnavailable", 503, $"The cluster is unavailable: {store.Message}"),
        _ => null,
    };

    private static async Task WriteAsync(HttpContext http, int status, XElement answer, XNamespace ns)
    {
        foreach (XElement element in answer.DescendantsAndSelf())
            element.Name = ns + element.Name.LocalName;
        foreach (XText part in answer.DescendantNodes().OfType<XText>())
            part.Value = IamText.ForXml(part.Value);
        using var text = new MemoryStream();
        await using (XmlWriter writer = XmlWriter.Create(
            text, new XmlWriterSettings { Async = true, OmitXmlDeclaration = true, Encoding = new UTF8Encoding(false) }))
            answer.Save(writer);
        http.Response.StatusCode = status;
        http.Response.ContentType = "text/xml";
        http.Response.ContentLength = text.Length;
        await http.Response.Body.WriteAsync(text.ToArray(), http.RequestAborted);
    }

    private async Task<AccessKey> AuthenticateAsync(HttpContext http, RawTarget target, byte[] body, string service)
    {
        // Nothing else would tell that the key was revoked.
        AccessKey? known = await gate.Identities.ReadCallerAsync(target, http.Request.Headers, http.RequestAborted);
        return gate.Authenticator.AuthenticateApi(service, http.Request.Method, target, http.Request.Headers, body, known);
    }

    private IamCaller CallerOf(HttpContext http, AccessKey? key, string id)
    {
        PolicyPrincipal principal = key?.Principal ?? PolicyPrincipal.Anonymous;
        var facts = new CallFacts(http, gate);
        string name = key is { Session.Administers: true } ? principal.Title : principal.Arn;
        return new IamCaller(principal, principal.Account, name, GeneralFacts.AddressOf(http) ?? "", id, facts)
        {
            Key = key,
            ManagesAdministrators = AdminRights.Allows(key, AdminRoutes.ManageAdministrators, facts),
        };
    }
}
