// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

contract EventRelay {
    event Transfer(address indexed from, address indexed to, uint256 value);

    function report(address from, address to, uint256 value) external {
        emit Transfer(from, to, value);
    }
}

/// A token that departs from ERC-20 in one way. Anyone can mint. odd-tokens.ts holds its code.
contract OddToken {
    enum Kind { Standard, NotIndexed, FromIndexed, ToIndexed, AllIndexed, Relayed, NoReturn, Fee, NoEvent, FeeNoEvent, Queued,
        Escrow, FeeOnTop, HolderOnly, HolderList }

    event Transfer(address indexed from, address indexed to, uint256 value);
    event Queued(address to, uint256 value);

    uint8 public decimals = 6;
    mapping(address => uint256) private balances;
    address[] private holders;
    Kind private immutable kind;
    EventRelay private immutable relay = new EventRelay();

    constructor(Kind chosen, address holder, uint256 supply) {
        kind = chosen;
        balances[holder] = supply;
    }

    function balanceOf(address holder) external view returns (uint256) {
        require(kind != Kind.HolderOnly || msg.sender == holder);
        return balances[holder];
    }

    function setDecimals(uint8 next) external {
        decimals = next;
    }

    function transfer(address to, uint256 value) external returns (bool) {
        move(msg.sender, to, value);
        if (kind == Kind.NoReturn) assembly { stop() }
        return true;
    }

    function mint(address to, uint256 value) external {
        move(address(0), to, value);
    }

    function move(address from, address to, uint256 value) private {
        if (kind == Kind.Queued) {
            emit Queued(to, value);
            return;
        }
        if (from != address(0)) balances[from] -= value;
        if (kind == Kind.Escrow) to = address(this);
        if (kind == Kind.FeeOnTop && to != address(this)) move(from, address(this), value / 10);
        if (kind == Kind.HolderList && balances[to] == 0) holders.push(to);
        uint256 fee = from != address(0) && (kind == Kind.Fee || kind == Kind.FeeNoEvent) ? value / 10 : 0;
        if (fee > 0) credit(from, address(this), fee);
        credit(from, to, value - fee);
    }

    function credit(address from, address to, uint256 value) private {
        balances[to] += value;
        bytes32 topic = Transfer.selector;
        bytes memory words = kind == Kind.ToIndexed ? abi.encode(to, from, value) : abi.encode(from, to, value);
        if (kind == Kind.NotIndexed) assembly { log1(add(words, 32), 96, topic) }
        else if (kind == Kind.FromIndexed || kind == Kind.ToIndexed) assembly { log2(add(words, 64), 64, topic, mload(add(words, 32))) }
        else if (kind == Kind.AllIndexed) assembly { log4(0, 0, topic, from, to, value) }
        else if (kind == Kind.Relayed) relay.report(from, to, value);
        else if (kind < Kind.NoEvent || kind > Kind.Queued) emit Transfer(from, to, value);
    }
}
