using System.CommandLine;

namespace NannyOrleans.Ctl.Tasks;

/// <summary><c>--pause-ha</c>, of each command that can rehearse.</summary>
internal sealed class PauseHaOption : Option<bool>
{
    public PauseHaOption()
        : base("--pause-ha")
    {
        Description = "For a rehearsal: let HA ignore a container while it is copied. If its host fails then, HA does not recover it.";
        Arity = ArgumentArity.Zero;
    }

    /// <summary>Whether it is given. It is wrong without a rehearsal.</summary>
    public bool Read(ParseResult parsed, bool rehearses)
    {
        var isGiven = parsed.GetValue(this);
        if (isGiven && !rehearses)
        {
            throw CtlFailure.Usage("--pause-ha is only for a rehearsal. Add --rehearse, or leave it out.");
        }

        return isGiven;
    }
}
