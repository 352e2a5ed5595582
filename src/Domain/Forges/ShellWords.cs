using System.Text;

namespace NannyOrleans.Domain.Forges;

/// <summary>A word of a shell script without its quotes, or an operator.</summary>
/// <param name="Text">Its text. Variables and substitutions stay as they are written.</param>
/// <param name="IsOperator">True for <c>; ;; | &amp; ( )</c>. The end of a line is <c>;</c>.</param>
/// <param name="Inner">The tokens of each command that is substituted in it.</param>
internal sealed record ShellToken(string Text, bool IsOperator, IReadOnlyList<List<ShellToken>> Inner);

/// <summary>Splits a script into words, as Bash does. Comments and here-documents are left out.</summary>
internal sealed class ShellWords(string text)
{
    /// <summary>The rest of a longer word is dropped.</summary>
    public const int LongestWord = 2000;

    private const int DeepestNesting = 20;

    private readonly Queue<string> documentEnds = new();
    private int position;
    private int nesting;

    /// <summary>False when a quote, a bracket or a here-document has no end. Commands may then be missing.</summary>
    public bool IsWhole { get; private set; } = true;

    private bool IsAtEnd => position >= text.Length;

    /// <summary>Reads to the end of the text, or of the substitution that has just begun.</summary>
    public List<ShellToken> Read()
    {
        var tokens = new List<ShellToken>();
        var isInTest = false;
        var openBrackets = 0;
        while (!IsAtEnd)
        {
            var letter = text[position];
            if (Skip("\\\n") || Skip(" ") || Skip("\t") || Skip("\r") || (isInTest && Skip("\n")))
            {
                continue;
            }

            if (letter is '#')
            {
                ReadUpTo('\n');
            }
            else if (Skip("\n"))
            {
                tokens.Add(new(";", IsOperator: true, []));
                SkipDocuments();
            }
            else if (letter is ')' && !isInTest && nesting > 0 && openBrackets is 0)
            {
                position++;
                return tokens;
            }
            else if (!isInTest && IsAtOperator())
            {
                var sign = Skip(";;") ? ";;" : text[position++].ToString();
                openBrackets += sign switch { "(" => 1, ")" => -1, _ => 0 };
                tokens.Add(new(sign, IsOperator: true, []));
            }
            else
            {
                var word = ReadWord(isInTest);
                isInTest = word.Text is "[[" || (isInTest && word.Text is not "]]");
                tokens.Add(word);
            }
        }

        IsWhole &= nesting is 0 && !isInTest;
        return tokens;
    }

    // The sign & is also part of redirections, such as 2>&1 and &>file.
    private bool IsAtOperator() => text[position] is ';' or '|' or '(' or ')'
        || (text[position] is '&' && !IsAt("&>") && (position is 0 || text[position - 1] is not ('>' or '<')));

    private ShellToken ReadWord(bool isInTest)
    {
        var word = new StringBuilder();
        var inner = new List<List<ShellToken>>();
        var start = position;
        while (!IsAtEnd && text[position] is not (' ' or '\t' or '\r' or '\n'))
        {
            var endsTest = position == start + 2 && word.Equals("]]".AsSpan());
            if ((!isInTest || endsTest) && IsAtOperator())
            {
                break;
            }

            if (Skip("<<<"))
            {
                word.Append("<<<");
            }
            else if (Skip("<<"))
            {
                word.Append("<<");
                NoteDocument();
            }
            else if (Skip("'"))
            {
                word.Append(ReadUpTo('\''));
                IsWhole &= Skip("'");
            }
            else if (Skip("\""))
            {
                while (!IsAtEnd && text[position] is not '"')
                {
                    ReadPiece(word, inner, isQuoted: true);
                }

                IsWhole &= Skip("\"");
            }
            else
            {
                ReadPiece(word, inner, isQuoted: isInTest);
            }
        }

        return new(word.ToString(0, Math.Min(word.Length, LongestWord)), IsOperator: false, inner);
    }

    // One letter, or one substitution.
    private void ReadPiece(StringBuilder word, List<List<ShellToken>> inner, bool isQuoted)
    {
        var start = position;
        if (Skip("\\\n"))
        {
            return;
        }

        if (Skip("$(") || (!isQuoted && (Skip("<(") || Skip(">("))))
        {
            inner.Add(ReadNested());
        }
        else if (!isQuoted && Skip("=("))
        {
            inner.AddRange(ReadNested().SelectMany(element => element.Inner));
        }
        else if (Skip("`"))
        {
            inner.Add(new ShellWords(ReadUpTo('`')).Read());
            IsWhole &= Skip("`");
        }
        else
        {
            position = Math.Min(text.Length, position + (text[position] is '\\' ? 2 : 1));
        }

        word.Append(text, start, position - start);
    }

    private List<ShellToken> ReadNested()
    {
        if (nesting >= DeepestNesting)
        {
            IsWhole = false;
            position = text.Length;
            return [];
        }

        nesting++;
        var tokens = Read();
        nesting--;
        return tokens;
    }

    private void NoteDocument()
    {
        while (!IsAtEnd && text[position] is '-' or ' ' or '\'' or '"' or '\\')
        {
            position++;
        }

        var start = position;
        while (!IsAtEnd && (char.IsAsciiLetterOrDigit(text[position]) || text[position] is '_'))
        {
            position++;
        }

        documentEnds.Enqueue(text[start..position]);
        if (!IsAtEnd && text[position] is '\'' or '"')
        {
            position++;
        }
    }

    private void SkipDocuments()
    {
        while (documentEnds.TryDequeue(out var end))
        {
            var hasEnded = false;
            while (!hasEnded && !IsAtEnd)
            {
                hasEnded = ReadUpTo('\n').Trim() == end;
                Skip("\n");
            }

            IsWhole &= hasEnded;
        }
    }

    private string ReadUpTo(char end)
    {
        var start = position;
        var found = text.IndexOf(end, position);
        position = found < 0 ? text.Length : found;
        return text[start..position];
    }

    private bool IsAt(string expected) => text.AsSpan(position).StartsWith(expected, StringComparison.Ordinal);

    private bool Skip(string expected)
    {
        if (!IsAt(expected))
        {
            return false;
        }

        position += expected.Length;
        return true;
    }
}
